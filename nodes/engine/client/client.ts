import {
  type Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type RequestOptions,
  request,
} from "node:http"
import { type Duplex, Readable } from "node:stream"
import type { SecureContextOptions } from "node:tls"
import { jsonOr } from "../../../core/unexpected.ts"
import { ListeningSocket } from "./listening-socket.ts"

/** A socket in the file system. */
export interface UnixAddress {
  readonly socketPath: string
}

export type TlsOptions = SecureContextOptions & { readonly rejectUnauthorized?: boolean }

export interface TcpAddress {
  readonly hostname: string
  readonly port: number
  /** A prefix for every path. */
  readonly prefix?: string
  /** The certificates of the client and of the CA, as PEM. If this is absent, the connection is plain HTTP. */
  readonly tls?: TlsOptions
  /** The HTTP agent that opens the connections, if they go through a tunnel. */
  readonly agent?: Agent
}

/** Where an Engine API listens. */
export type Address = UnixAddress | TcpAddress

export interface ApiRequest {
  readonly method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE"
  /** The path, with an API version if the engine's own is not to be used. */
  readonly path: string
  /** The query. Objects, such as filters, are sent as JSON. Undefined values are left out. */
  readonly query?: Readonly<Record<string, string | number | boolean | object | undefined>>
  readonly headers?: Readonly<Record<string, string>>
  /** The body, which is sent as JSON. Bytes and streams are tar archives, and are sent as they are. */
  readonly body?: unknown
  /** A signal that closes the connection when it is aborted, even while the response's body is being read. */
  readonly signal?: AbortSignal
  /** Gets the headers of each interim response. */
  readonly onHints?: (headers: IncomingHttpHeaders) => void
}

export interface ApiResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** The JSON value; undefined for an empty body, the text itself when it is not JSON. */
  readonly body: unknown
}

/** Thrown when the engine refuses a request. The message is the engine's own. */
export class StatusError extends Error {
  override readonly name = "StatusError"
  readonly status: number
  readonly headers: IncomingHttpHeaders
  constructor({ status, headers, body }: ApiResponse) {
    super(errorMessage(body) || `request returned status ${status}`)
    this.status = status
    this.headers = headers
  }
}

const errorMessage = (body: unknown): string =>
  (typeof body === "object" && body !== null && "message" in body ? String(body.message) : String(body ?? "")).trim()

const keepAlive_ms = 30_000

/** Responses beyond this size are not read into memory. */
const bytes_max = 64 * 1024 * 1024

/**
 * Sends a request of the Docker Engine API and reads the response.
 *
 * Rejects with StatusError for a status of 400 and more, and with a plain Error if the response is too large. It
 * rejects with Node's own error if the engine could not be reached, or the connection broke.
 *
 * @example
 * const { body } = await send({ socketPath: "/var/run/docker.sock" }, { path: "/containers/json", query: { all: true } })
 */
export const send = async (address: Address, request: ApiRequest): Promise<ApiResponse> =>
  read(await open(address, request))

/**
 * Like `send`, but for an endless body, such as events or logs. The caller must destroy the stream if it stops early.
 */
export async function open(address: Address, request: ApiRequest): Promise<IncomingMessage> {
  const outgoing = await begin(address, request)
  return accepted(
    await new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.on("error", reject)
      outgoing.on("response", resolve)
    }),
  )
}

/**
 * Switches from HTTP to a stream in both directions, as attach and exec start do. Rejects as `send` does, and also if
 * the engine does not upgrade the connection.
 *
 * @example const socket = await hijack(address, { method: "POST", path: `/exec/${id}/start`, body: { Tty: false } })
 */
export async function hijack(address: Address, request: ApiRequest): Promise<Duplex> {
  const headers = { Upgrade: "tcp", ...request.headers, Connection: "Upgrade" }
  const outgoing = await begin(address, { ...request, headers })
  return new Promise((resolve, reject) => {
    outgoing.on("error", reject)
    outgoing.on("upgrade", (_, socket, first) => {
      if (first.length > 0) socket.unshift(first)
      // Firewalls drop idle connections, and a host that loses its power closes none. Tunnels have no such method.
      if ("hostname" in address) socket.setKeepAlive?.(true, keepAlive_ms)
      resolve(socket)
    })
    outgoing.on("response", (message) =>
      accepted(message)
        .then(() => reject(new Error("the engine did not upgrade the connection")), reject)
        // A server that keeps this connection for another request would keep the client's process alive.
        .finally(() => outgoing.socket?.destroy()),
    )
  })
}

async function begin(address: Address, { method = "GET", path, body, ...options }: ApiRequest): Promise<ClientRequest> {
  const start = "tls" in address ? (await import("node:https")).request : request
  const isArchive = body instanceof Readable || body instanceof Uint8Array
  const bytes = body instanceof Uint8Array ? body : Buffer.from(isArchive ? "" : (JSON.stringify(body) ?? ""))
  const outgoing = start({
    ...connection(address),
    method,
    path: ("prefix" in address ? (address.prefix ?? "") : "") + path + queryString(options.query ?? {}),
    headers: {
      ...("socketPath" in address && { Host: "localhost" }),
      ...options.headers,
      ...(body !== undefined && { "Content-Type": isArchive ? "application/x-tar" : "application/json" }),
      ...(bytes.length > 0 && { "Content-Length": bytes.length }),
    },
    ...(options.signal && { signal: options.signal }),
  })
  outgoing.on("information", ({ headers }) => options.onHints?.(headers))
  // If a request is aborted just as its response ends, Node removes its listeners from the socket before it raises the
  // error there.
  if (options.signal) outgoing.on("socket", (socket) => socket.off("error", ignore).on("error", ignore))
  if (body instanceof Readable) {
    body.on("error", (error) => outgoing.destroy(error))
    body.pipe(outgoing)
  } else outgoing.end(bytes)
  return outgoing
}

const ignore = (): void => {}

/** Throws StatusError for a status of 400 and more. */
export async function accepted(message: IncomingMessage): Promise<IncomingMessage> {
  if ((message.statusCode ?? 0) >= 400) throw new StatusError(await read(message))
  return message
}

async function read(message: IncomingMessage): Promise<ApiResponse> {
  const chunks: Array<Buffer> = []
  let size = 0
  for await (const chunk of message) {
    chunks.push(chunk)
    size += chunk.length
    if (size > bytes_max) throw new Error("the engine's response is too large")
  }
  return { status: message.statusCode ?? 0, headers: message.headers, body: parse(Buffer.concat(chunks).toString()) }
}

function parse(text: string): unknown {
  if (text.trim() === "") return undefined
  return jsonOr(text, text)
}

function queryString(query: NonNullable<ApiRequest["query"]>): string {
  const members = Object.entries(query).flatMap(
    ([name, value]): Array<[string, string]> =>
      value === undefined ? [] : [[name, typeof value === "object" ? JSON.stringify(value) : String(value)]],
  )
  return members.length === 0 ? "" : `?${new URLSearchParams(members).toString().replaceAll("+", "%20")}`
}

/**
 * The options with which node:http reaches an engine. A local engine gets a new connection for each request, because it
 * may close idle ones at any time.
 */
export const connection = (address: Address): RequestOptions =>
  "socketPath" in address
    ? { createConnection: () => connect(address) }
    : { hostname: address.hostname, port: address.port, agent: address.agent, ...address.tls }

/** A bare connection to a local engine. Either side may end its half first. */
export const connect = ({ socketPath }: UnixAddress): ListeningSocket => {
  const socket = new ListeningSocket({ allowHalfOpen: true })
  socket.connect({ path: socketPath })
  return socket
}
