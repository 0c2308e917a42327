import { request as ask, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from "node:http"
import { connection, type UnixAddress } from "../../../engine/client/client.ts"
import { engineUnreachable } from "../../engine/engine-client.ts"
import { endToEnd } from "./headers.ts"
import { upload } from "./upload.ts"
import { writeError } from "./write-error.ts"

export interface ForwardOptions {
  /** The request's body, if it has been read already. */
  readonly body?: Buffer
  /** The URL to use instead of the request's own. */
  readonly url?: string
  /** Headers to replace in the engine's response. */
  readonly headers?: OutgoingHttpHeaders
}

/**
 * Proxies a request and its response, both as streams. Status and headers are sent as soon as the engine has sent them,
 * even while the client is still sending (/wait, /events, early errors). The rest of such a request is read and
 * dropped, because closing the connection early could lose the response. When one side disconnects, the other is
 * disconnected too.
 */
export function forward(
  engine: UnixAddress,
  request: IncomingMessage,
  response: ServerResponse,
  options: ForwardOptions = {},
): void {
  const { body } = options
  const length = body === undefined ? {} : { "Content-Length": body.length }
  const upstream = ask({
    ...connection(engine),
    method: request.method ?? "GET",
    path: options.url ?? request.url ?? "/",
    // The client's Host header only concerns this daemon. A simulated engine would refuse names that are not its own.
    headers: endToEnd(request.rawHeaders, { ...length, Host: "localhost", Connection: "close" }),
  })
  const { expect = "" } = request.headers
  let wanted = expect.toLowerCase() !== "100-continue"
  response.on("close", () => {
    upstream.destroy()
    if (!request.complete) drop(request)
  })
  upstream.on("response", (answer) => {
    response.writeHead(
      answer.statusCode ?? 502,
      answer.statusMessage,
      endToEnd(answer.rawHeaders, {
        ...options.headers,
        // The client may still send the body without having been asked for it, and that could be mistaken for its next
        // request.
        ...(!wanted && { Connection: "close" }),
      }),
    )
    response.flushHeaders()
    answer.pipe(response)
    // A response that breaks off must not look complete.
    answer.on("error", () => response.destroy())
    answer.on("aborted", () => response.destroy())
  })
  upstream.on("error", (error) => {
    if (response.headersSent || response.destroyed) return
    writeError(response, engineUnreachable(engine, error))
  })
  if (body !== undefined) {
    upstream.end(body)
    return
  }
  if (wanted) {
    upload(request, upstream)
    return
  }
  upstream.on("continue", () => {
    wanted = true
    response.writeContinue()
    upload(request, upstream)
  })
  upstream.flushHeaders()
}

/** How long a client that already has its response may pause while sending the rest of its body. */
const pause_ms_max = 1_000

/** Reads the rest of a body and drops it. A client that stops in the middle of it is disconnected. */
function drop(request: IncomingMessage): void {
  const { socket } = request
  const timer = setTimeout(() => socket.destroy(), pause_ms_max)
  request.unpipe()
  request.on("data", () => timer.refresh())
  request.on("close", () => clearTimeout(timer))
  request.on("end", () => clearTimeout(timer))
  request.resume()
}
