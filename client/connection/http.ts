import type { IncomingHttpHeaders } from "node:http"
import { PassThrough, pipeline } from "node:stream"
import {
  type Address,
  type ApiRequest,
  hijack,
  open,
  StatusError,
  send,
  type TlsOptions,
} from "../../nodes/engine/client/client.ts"
import { pausedHint } from "../../nodes/protocol/paused.ts"
import { type Engine, encodeFilters, type RequestOptions, type StreamOptions } from "../engine-client.ts"
import { CliError, ConnectionError, ResponseError } from "../errors.ts"
import { isLoopback, isSocket, lazyAddress } from "./address.ts"
import { upCommandFor } from "./up-folder.ts"

/** Returns advice for a local host that refuses connections, if there is any better than to start a cluster. */
type Adviser = (host: string) => Promise<string | undefined>

/**
 * An engine client over HTTP. `onPaused` is called for each request to a simulation whose clock is paused.
 *
 * @example
 * const nodes = await api.listNodes(httpEngine("unix:///var/run/docker.sock", "my-tool"))
 */
export function httpEngine(
  host: string,
  userAgent: string,
  tls?: TlsOptions,
  address = lazyAddress(host, tls),
  onPaused?: () => void,
  adviseOn?: Adviser,
): Engine {
  let headers: IncomingHttpHeaders = {}
  let clockOffset_ms = 0
  const run = async <A>(
    act: (address: Address, request: ApiRequest) => Promise<A>,
    { filters = [], ...request }: RequestOptions & ApiRequest,
  ): Promise<A> => {
    const query = { ...request.query, filters: encodeFilters(filters) ?? request.query?.filters }
    try {
      return await act(await address(request.signal), {
        ...request,
        query,
        onHints: ({ link }) => link === pausedHint && onPaused?.(),
        headers: { "User-Agent": userAgent, ...request.headers },
      })
    } catch (error) {
      if (!(error instanceof StatusError))
        throw error instanceof CliError ? error : await unreachable(host, error, adviseOn)
      throw isPage(error.headers) ? notAnEngine(host) : new ResponseError(error.status, error.message)
    }
  }
  const heard = async <A extends { readonly headers: IncomingHttpHeaders }>(response: Promise<A>): Promise<A> => {
    headers = (await response).headers
    clockOffset_ms = aheadOf(headers.date)
    if (isPage(headers)) throw notAnEngine(host)
    return response
  }
  // The response is cast to the caller's type (see Engine), because validating it would cost more than the request.
  const call = async <A>(
    method: "GET" | "POST" | "PUT" | "DELETE",
    path: string,
    options?: RequestOptions,
  ): Promise<A> => (await heard(run(send, { ...options, method, path }))).body as A
  return {
    get apiVersion() {
      return headers["api-version"]?.toString()
    },
    get clockOffset_ms() {
      return clockOffset_ms
    },
    get: (path, options) => call("GET", path, options),
    post: (path, options) => call("POST", path, options),
    put: (path, options) => call("PUT", path, options),
    delete: (path, options) => call("DELETE", path, options),
    head: async (path, options) => (await heard(run(send, { ...options, method: "HEAD", path }))).headers,
    hijack: (path, options) => run(hijack, { ...options, method: "POST", path }),
    async *stream(path: string, options: StreamOptions) {
      try {
        const body = await heard(run(open, { ...options, path }))
        options.onOpen?.()
        // A byte stream's iterator copies all waiting chunks into one, which is costly for large archives.
        const isArchive = body.headers["content-type"] === "application/x-tar"
        yield* isArchive ? pipeline(body, new PassThrough({ objectMode: true }), () => {}) : body
      } catch (error) {
        if (!options.signal.aborted) throw error instanceof CliError ? error : connectionLost(host, error)
      }
    },
  }
}

/**
 * How far the server's clock is ahead, by its Date header. That has whole seconds, so a difference below two counts as
 * 0.
 */
function aheadOf(date = ""): number {
  const clockOffset_ms = Date.parse(date) - Date.now()
  return Math.abs(clockOffset_ms) >= 2_000 ? clockOffset_ms : 0
}

/** Whether a response is an HTML page, which shows that the server is not an engine. */
const isPage = (headers: IncomingHttpHeaders): boolean => /^text\/html\b/.test(headers["content-type"] ?? "")

const notAnEngine = (host: string): CliError =>
  new CliError(`${host} responds, but not with the Docker API: is that the right address?`)

const connectionLost = (host: string, error: unknown): CliError =>
  new ConnectionError(`${host} ended the stream: ${error instanceof Error ? error.message : String(error)}`)

const refused = new Set([
  "ECONNREFUSED",
  "ENOENT",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "ETIMEDOUT",
  "EAI_AGAIN",
])

async function unreachable(host: string, error: unknown, adviseOn?: Adviser): Promise<CliError> {
  const code = error instanceof Error && "code" in error ? String(error.code) : ""
  if (refused.has(code)) {
    const isLocal = isLoopback(host) || isSocket(host)
    if (!isLocal) return new ConnectionError(`cannot reach ${host}: ${code}`)
    const advice = (await adviseOn?.(host)) ?? `is a cluster running? try: ${upCommandFor(host) ?? "drydock sim"}`
    return new ConnectionError(`cannot reach ${host}`, `: ${advice}`)
  }
  if (code === "ECONNRESET")
    return new ConnectionError(`${host} closed the connection without an answer`, ": is that machine down?")
  if (code === "EACCES") return new ConnectionError(`permission denied while trying to connect to ${host}`)
  return new ConnectionError(`error during connect: ${host}: ${error instanceof Error ? error.message : String(error)}`)
}
