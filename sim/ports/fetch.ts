import * as Result from "effect/Result"
import { bytesOf, textOf } from "../../core/files/bytes.ts"
import type { Millis } from "../../core/instant.ts"
import { checkedText, checkOptionNames, type Duration, shown, toMillis } from "../cluster/arguments.ts"
import type { Simulation } from "../cluster/simulation.ts"
import { headerOf } from "../docker/http/message.ts"
import type { AppRequest, AppResponse } from "../docker/http/request.ts"
import { percentDecoded } from "../docker/http/url.ts"
import type { World } from "../world/world.ts"
import { connect } from "./connect.ts"
import { clientTimeout, type PortAddress, resolvePort } from "./entry.ts"
import { exchange, failureTexts, type HttpResult } from "./exchange.ts"
import { describePath } from "./path.ts"
import type { FailureCode } from "./stream.ts"

export interface FetchOptions {
  /** The HTTP method. Default: GET. */
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  /** The timeout for the whole response. Default: 10 s. */
  readonly timeout?: Duration
}

export const fetchOptionNames = ["method", "headers", "body", "timeout"]

export interface FetchResponse {
  readonly status: number
  /** The headers, by their names in lower case. Repeated ones are joined with a line break. */
  readonly headers: Readonly<Record<string, string>>
  /** The body, decoded as UTF-8. */
  readonly body: string
}

/** A request to a published port got no response. */
export class FetchError extends Error {
  override readonly name = "FetchError"
  readonly code: FailureCode
  /** `path`: lines that say who has failed the request. */
  constructor(url: string, code: FailureCode, path: ReadonlyArray<string> = []) {
    super([`${url}: ${failureTexts[code]}`, ...path].join("\n  "))
    this.code = code
  }
}

/** What methods and the names of headers consist of (RFC 9110). */
const token = /^[\w!#$%&'*+.^`|~-]+$/

/** Checks the arguments that a test has passed, and turns them into a request. */
export function readRequest(
  world: World,
  text: string,
  { method = "GET", headers = {}, body = "", timeout = clientTimeout }: FetchOptions,
): { readonly to: PortAddress; readonly request: AppRequest; readonly timeout_ms: Millis } {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url?.protocol === "https:") throw new TypeError(`${text}: TLS is not simulated, so use http://`)
  if (url?.protocol !== "http:")
    throw new TypeError(`expected a URL such as "http://localhost:8080/", not ${shown(text)}`)
  const to = resolvePort(world, url.hostname, Number(url.port || 80))
  if (to === undefined)
    throw new TypeError(
      `there is no host ${url.hostname}: use localhost or a node, and put a domain in the header Host`,
    )

  if (!token.test(checkedText("the method", method))) throw new TypeError(`${shown(method)} is not an HTTP method`)
  const timeout_ms = Math.ceil(toMillis("timeout", timeout))
  if (timeout_ms === 0 || !Number.isFinite(timeout_ms)) throw new TypeError("timeout takes a finite duration above 0")

  const request = {
    method: method.toUpperCase(),
    path: url.pathname + url.search,
    headers: readHeaders(url, headers),
    body: bytesOf(checkedText("the body", body)),
  }
  return { to, request, timeout_ms }
}

/** Checks the given headers, and adds those that follow from the URL. */
function readHeaders(url: URL, given: Readonly<Record<string, string>>): Record<string, string> {
  if (typeof given !== "object" || given === null || Symbol.iterator in given)
    throw new TypeError('headers is a plain object such as { Host: "example.com" }')

  const headers: Record<string, string> = {}
  if (headerOf(given, "host") === undefined) headers.Host = url.host
  if ((url.username || url.password) && headerOf(given, "authorization") === undefined)
    headers.Authorization = `Basic ${btoa(percentDecoded(`${url.username}:${url.password}`))}`

  for (const [name, value] of Object.entries(given)) {
    if (!token.test(name) || /[\r\n]/.test(checkedText(`the header ${name}`, value)))
      throw new TypeError(`the header ${shown(name)} is not valid`)
    headers[name] = bytesOf(value)
  }
  return headers
}

/** Sends one request, and lets time pass until it has ended. */
export function fetchFrom(cluster: Simulation, url: string, options: FetchOptions): FetchResponse {
  checkOptionNames("fetch", options, fetchOptionNames)
  const { to, request, timeout_ms } = readRequest(cluster.world, url, options)

  const { clients } = cluster.world
  const results: Array<HttpResult> = []
  const stream = exchange(
    (listener) => connect(cluster, to, listener, timeout_ms),
    request,
    (result, attempt) => {
      results.push(result)
      clients.noteResult(result, attempt, request)
    },
  )
  try {
    cluster.runUntil(() => results.length > 0, { within: timeout_ms, what: `a response from ${url}` })
  } finally {
    stream.close()
  }

  const result: HttpResult = results[0] ?? Result.fail("ETIMEDOUT")
  const response = Result.getOrThrowWith(result, (code) => {
    const failure = results.length > 0 ? clients.lastFailure : undefined
    return new FetchError(url, code, failure && describePath(cluster.world, failure))
  })
  return responseOf(response)
}

export function responseOf({ status, headers = {}, body }: AppResponse): FetchResponse {
  const inLowerCase = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])
  return { status, headers: Object.fromEntries(inLowerCase), body: textOf(body) }
}
