import type { IncomingMessage, ServerResponse } from "node:http"
import { connect, type Socket } from "node:net"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { engineUnreachable } from "../../engine/engine-client.ts"
import { headLines } from "./headers.ts"
import { writeError } from "./write-error.ts"

const archives = /^\/(images\/(.+\/)?get|containers\/[^/]+\/(archive|export))$/

/** Whether the request asks for a tar archive, and has no body. `path` has no version and no query. */
export const isDownload = ({ method, headers }: IncomingMessage, path: string): boolean =>
  method === "GET" &&
  archives.test(path) &&
  headers["transfer-encoding"] === undefined &&
  Number(headers["content-length"] ?? 0) === 0

const buffer_bytes = 1024 * 1024

/**
 * Proxies `docker save`, `export` and `cp` from a container. The engine's response is copied to the client's connection
 * as it is, through one buffer: parsing it and framing it again would allocate memory for every chunk. The engine is
 * asked to close the connection afterwards, and says so to the client.
 */
export function download(
  engine: UnixAddress,
  request: IncomingMessage,
  response: ServerResponse,
  client: Socket,
): void {
  const buffer = Buffer.allocUnsafeSlow(buffer_bytes)
  let hasBegun = false
  const relay = (length: number): boolean => {
    if (!hasBegun) response.statusCode = Number(buffer.toString("latin1", 9, Math.min(length, 12))) || 200
    hasBegun = true
    let isPaused = false
    client.write(buffer.subarray(0, length), () => isPaused && upstream.resume())
    // The buffer must not be filled again while some of it waits to be sent.
    isPaused = client.writableLength > 0
    return !isPaused
  }
  const upstream = connect({ path: engine.socketPath, onread: { buffer, callback: relay } })
  let failure = new Error("it closed the connection without a response")
  upstream.on("error", (error) => {
    failure = error
  })
  upstream.on("close", () => {
    // A response that broke off lacks its last chunk or some of its length, so the client notices.
    if (hasBegun) client.destroySoon()
    else if (!response.destroyed) writeError(response, engineUnreachable(engine, failure))
  })
  response.on("close", () => upstream.destroy())
  const lines = headLines(request.rawHeaders, ["host", "connection", "keep-alive", "proxy-connection", "te", "expect"])
  const head = `GET ${request.url} HTTP/${request.httpVersion}\r\nHost: localhost\r\n${lines}Connection: close\r\n\r\n`
  upstream.write(head, "latin1")
}
