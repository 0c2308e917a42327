import type { AppRequest, AppResponse } from "./request.ts"

/** A whole HTTP/1.1 message. Bytes as latin1. */
interface Message {
  readonly startLine: ReadonlyArray<string>
  /** The headers, by their names as they were written. Repeated ones are joined with a line feed. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/** The largest message that is held whole, in bytes. */
export const message_max = 64 * 2 ** 20

export const headerOf = (headers: AppResponse["headers"], name: string): string | undefined =>
  Object.entries(headers ?? {}).find(([key]) => key.toLowerCase() === name)?.[1]

function parseHead(data: string): Message | undefined {
  const end = /\r?\n\r?\n/.exec(data.slice(0, 65_536))
  if (end === null) return undefined
  const [first = "", ...lines] = data.slice(0, end.index).split(/\r?\n/)
  const headers = new Map<string, string>()
  for (const line of lines) {
    const colon = line.indexOf(":")
    const [name, value] = [line.slice(0, colon), line.slice(colon + 1).trim()]
    if (colon > 0) headers.set(name, headers.has(name) ? `${headers.get(name)}\n${value}` : value)
  }
  const body = data.slice(end.index + end[0].length)
  return { startLine: first.split(" "), headers: Object.fromEntries(headers), body }
}

/** A message's body, or undefined while it is incomplete. `unframed` is the body of a message without a length. */
function bodyOf({ headers, body }: Message, unframed: string | undefined): string | undefined {
  if (/chunked/i.test(headerOf(headers, "transfer-encoding") ?? "")) return unchunk(body)
  const length = headerOf(headers, "content-length")
  if (length === undefined) return unframed
  return body.length >= Number(length) ? body.slice(0, Number(length)) : undefined
}

function unchunk(data: string): string | undefined {
  let body = ""
  for (let at = 0; ; ) {
    const end = data.indexOf("\r\n", at)
    const size = end < 0 ? Number.NaN : Number.parseInt(data.slice(at, end), 16)
    if (size === 0) return body
    if (!(size > 0)) return undefined
    body += data.slice(end + 2, end + 2 + size)
    at = end + size + 4
  }
}

/** Whether data is the beginning of a TLS ClientHello. */
export const isTlsHandshake = (data: string): boolean => data.startsWith("\x16\x03")

/** The first request in what a client has sent. Undefined if it is not complete yet. */
export function parseRequest(data: string): AppRequest | undefined {
  const message = parseHead(data)
  const body = message && bodyOf(message, "")
  if (message === undefined || body === undefined) return undefined
  const { startLine, headers } = message
  const [method = "", path = "/"] = startLine
  const [cookie, authorization] = [headerOf(headers, "cookie"), headerOf(headers, "authorization")]
  return { method, path, headers, body, ...(cookie && { cookie }), ...(authorization && { authorization }) }
}

/**
 * Parses a response. Undefined if it is not complete yet, or not HTTP. `hasEnded` means that the server has closed the
 * connection.
 */
export function parseResponse(data: string, method: string, hasEnded: boolean): AppResponse | undefined {
  const message = data.startsWith("HTTP/") ? parseHead(data) : undefined
  if (message === undefined) return undefined
  const status = Number(message.startLine[1])
  if ([100, 102, 103].includes(status)) return parseResponse(message.body, method, hasEnded)
  // What follows a 101 response belongs to the other protocol.
  if (status === 101) return { status, headers: message.headers, body: message.body }
  const isEmpty = method === "HEAD" || [204, 304].includes(status)
  const body = isEmpty ? "" : bodyOf(message, hasEnded ? message.body : undefined)
  return body === undefined ? undefined : { status, headers: message.headers, body }
}

/** Whether a message asks for another protocol, or agrees to it. */
export const isUpgrade = (headers: AppResponse["headers"]): boolean =>
  headerOf(headers, "upgrade") !== undefined && /upgrade/i.test(headerOf(headers, "connection") ?? "")

/** Formats the head of a message. Each connection carries one message, so it needs no framing but its length. */
function formatHead(startLine: string, headers: AppResponse["headers"], length: number | string | undefined): string {
  const lines = Object.entries(headers ?? {})
    .filter(([name]) => !/^(connection|keep-alive|content-length|transfer-encoding)$/i.test(name))
    .flatMap(([name, values]) => values.split(/[\r\n]+/).map((value) => `${name}: ${value}`))
  if (length !== undefined) lines.push(`Content-Length: ${length}`)
  return [startLine, ...lines, `Connection: ${isUpgrade(headers) ? "upgrade" : "close"}`, "", ""].join("\r\n")
}

export function formatRequest({ method, path, headers, body = "", cookie, authorization }: AppRequest): string {
  const all = { ...headers }
  for (const [name, value] of Object.entries({ Host: "localhost", Cookie: cookie, Authorization: authorization }))
    if (value && headerOf(headers, name.toLowerCase()) === undefined) all[name] = value
  return formatHead(`${method} ${path} HTTP/1.1`, all, body.length || undefined) + body
}

export function formatResponse({ status, headers, body }: AppResponse, method: string): string {
  const isHead = method === "HEAD"
  const length = status === 101 ? undefined : (isHead && headerOf(headers, "content-length")) || body.length
  return formatHead(`HTTP/1.1 ${status} ${reasonOf(status)}`, headers, length) + (isHead ? "" : body)
}

const reasons: Readonly<Record<number, string>> = {
  101: "Switching Protocols",
  200: "OK",
  201: "Created",
  202: "Accepted",
  204: "No Content",
  301: "Moved Permanently",
  302: "Found",
  304: "Not Modified",
  307: "Temporary Redirect",
  308: "Permanent Redirect",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  500: "Internal Server Error",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Gateway Timeout",
}

export const reasonOf = (status: number): string => reasons[status] ?? ""
