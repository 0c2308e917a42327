import http, { type IncomingMessage } from "node:http"
import type { Millis } from "../../core/instant.ts"
import { outside, wrap, type Zone } from "./zone.ts"

/*
 * `fetch` over node:http. Node's own client cannot be used: it has one timer for the whole process, and the interface
 * for replacing its transport differs between releases.
 */

/** How long Node's `fetch` waits for a silent server. The next three limits are also those of Node's `fetch`. */
const silence_ms: Millis = 300_000
const connect_ms: Millis = 10_000
const keepAlive_ms: Millis = 4_000
const redirects_max = 20

const redirectStatuses = [301, 302, 303, 307, 308]
const statusesWithoutBody = [204, 205, 304]

/** The ports from 1024 up to which the Fetch standard allows no request. */
const blockedPorts = /^(1719|172[03]|2049|3659|4045|4190|506[01]|6000|6566|666[5-9]|6679|6697|10080)$/

/** The headers that a redirect drops: if it leads to another origin, and if it drops the body. */
const privateHeaders = /^(authorization|proxy-authorization|cookie)$/
const bodyHeaders = /^content-(encoding|language|length|location|type)$/

const agents = new WeakMap<Zone, http.Agent>()

const fetchFailed = (cause: unknown): TypeError => new TypeError("fetch failed", { cause })

/** An error as Node's client raises it, such as ConnectTimeoutError with the code UND_ERR_CONNECT_TIMEOUT. */
const clientError = (kind: string, message = `${kind} Error`): Error =>
  Object.assign(new Error(message), {
    name: `${kind.replaceAll(" ", "")}Error`,
    code: `UND_ERR_${kind.replaceAll(" ", "_").toUpperCase()}`,
  })

/** A connection that its server has closed is no ECONNRESET to `fetch`, as it is to node:http. */
const asClientError = (error: unknown): unknown =>
  error instanceof Error && /^(socket hang up|aborted)$/.test(error.message)
    ? clientError("Socket", "other side closed")
    : error

/** One request on the wire. A redirect makes another. */
interface Hop {
  readonly url: URL
  readonly method: string
  readonly headers: ReadonlyArray<readonly [string, string]>
  readonly body: Buffer | undefined
}

function send(zone: Zone, request: Request, { url, method, headers: given, body }: Hop): Promise<IncomingMessage> {
  const agent = agents.get(zone) ?? new http.Agent({ keepAlive: true, timeout: keepAlive_ms })
  agents.set(zone, agent)
  return new Promise((resolve, reject) => {
    request.signal.throwIfAborted()
    const headers = {
      accept: "*/*",
      "user-agent": "node",
      ...Object.fromEntries(given),
      ...(body && { "content-length": body.length }),
    }
    const outgoing = http.request(url.href, { agent, method, headers, timeout: silence_ms })
    let incoming: IncomingMessage | undefined
    const abort = (): void => {
      reject(request.signal.reason)
      outgoing.destroy()
    }
    request.signal.addEventListener("abort", abort)
    outgoing.on("close", () => request.signal.removeEventListener("abort", abort))
    outgoing.on("socket", (socket) => {
      if (!socket.connecting) return
      const timer = setTimeout(() => outgoing.destroy(clientError("Connect Timeout")), connect_ms)
      for (const event of ["connect", "close"]) socket.once(event, () => clearTimeout(timer))
    })
    outgoing.on("timeout", () => {
      const stream = incoming ?? outgoing
      stream.destroy(clientError(incoming ? "Body Timeout" : "Headers Timeout"))
    })
    outgoing.on("error", (error) => reject(fetchFailed(asClientError(error))))
    outgoing.on("response", (response) => {
      incoming = response
      resolve(response)
    })
    outgoing.end(body)
  })
}

function bodyStream(incoming: IncomingMessage, request: Request): ReadableStream<Uint8Array> {
  const chunks: AsyncIterator<Buffer> = incoming[Symbol.asyncIterator]()
  return new ReadableStream({
    async pull(controller) {
      try {
        const { done, value } = await chunks.next()
        if (done) controller.close()
        else controller.enqueue(new Uint8Array(value))
      } catch (cause) {
        controller.error(
          request.signal.aborted ? request.signal.reason : new TypeError("terminated", { cause: asClientError(cause) }),
        )
      }
    },
    cancel: () => void incoming.destroy(),
  })
}

function toResponse(incoming: IncomingMessage, request: Request, url: URL, redirected: boolean): Response {
  const { statusCode: status = 200, statusMessage: statusText = "", headersDistinct } = incoming
  const headers = new Headers()
  for (const [name, values = []] of Object.entries(headersDistinct))
    for (const value of values) headers.append(name, value)
  const isEmpty = request.method === "HEAD" || statusesWithoutBody.includes(status)
  if (isEmpty) incoming.resume()
  const response = new Response(isEmpty ? null : bodyStream(incoming, request), { status, statusText, headers })
  return Object.defineProperties(response, { url: { value: url.href }, redirected: { value: redirected } })
}

async function fetchInZone(zone: Zone, ...args: Parameters<typeof fetch>): Promise<Response> {
  const request = new Request(...args)
  const body = request.body ? Buffer.from(await request.arrayBuffer()) : undefined
  let hop: Hop = {
    url: new URL(request.url),
    method: request.method,
    headers: [...request.headers].filter(([name]) => name !== "host"),
    body,
  }
  for (let redirects = 0; redirects <= redirects_max; redirects++) {
    if (hop.url.protocol !== "http:") {
      zone.clock.report(
        "outside",
        `tried to fetch ${hop.url.origin}, but only simulated hosts can be reached, over http`,
      )
      throw fetchFailed(new Error(`${hop.url.origin} cannot be reached from the simulation`))
    }
    if (blockedPorts.test(hop.url.port)) throw fetchFailed(new Error("bad port"))
    const incoming = await send(zone, request, hop)
    const { statusCode = 200, headers } = incoming
    if (!redirectStatuses.includes(statusCode) || headers.location === undefined || request.redirect === "manual") {
      return toResponse(incoming, request, hop.url, redirects > 0)
    }
    incoming.resume()
    if (request.redirect === "error") throw fetchFailed(new Error("unexpected redirect"))
    if (!URL.canParse(headers.location, hop.url.href)) throw fetchFailed(new TypeError("Invalid URL"))
    const url = new URL(headers.location, hop.url)
    const becomesGet = statusCode === 303 ? hop.method !== "HEAD" : statusCode < 303 && hop.method === "POST"
    const isForeign = url.origin !== hop.url.origin
    const kept = hop.headers.filter(
      ([name]) => !(isForeign && privateHeaders.test(name)) && !(becomesGet && bodyHeaders.test(name)),
    )
    hop = { ...hop, url, headers: kept, ...(becomesGet && { method: "GET", body: undefined }) }
  }
  throw fetchFailed(new Error("redirect count exceeded"))
}

/** Sends a zone's `fetch` to the simulated hosts. */
export function wrapFetch(): void {
  wrap(globalThis, "fetch", ({ zone, original }, ...args: Parameters<typeof fetch>) => {
    // Node loads these classes at their first use, which is not the tool's work.
    outside(() => Request)
    return /^(data|blob):/.test(String(args[0])) ? original() : fetchInZone(zone, ...args)
  })
}
