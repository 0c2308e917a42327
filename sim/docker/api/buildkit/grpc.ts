// A gRPC server and client that never reset a stream. If one that has unsent data is destroyed or closed, Node 20's
// HTTP/2 can write empty frames for ever, and the process freezes. A call ends in the ordinary way, or its whole
// connection is dropped.
import type {
  ClientHttp2Session,
  Http2Session,
  IncomingHttpHeaders,
  OutgoingHttpHeaders,
  ServerHttp2Stream,
} from "node:http2"
import { connect, performServerHandshake } from "node:http2"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import { Status } from "./messages.ts"
import { encode } from "./protobuf.ts"

/** Why a call has failed: gRPC's status, with its details. */
export interface GrpcFailure {
  /** The status code. Default: 2, "unknown". */
  readonly code?: number
  readonly message: string
  readonly details?: ReadonlyArray<{ readonly type: string; readonly value: Uint8Array }>
}

export interface Call {
  readonly headers: IncomingHttpHeaders
  readonly request: Uint8Array
  /** Sends a message before the last one. */
  readonly send: (message: Uint8Array) => void
}

/**
 * Answers a call that has one request. It returns the last message, or undefined if there is none. It is interrupted
 * when the client disconnects.
 */
export type Method = (call: Call) => Effect.Effect<Uint8Array | undefined, GrpcFailure>

/** The longest message, in bytes. */
const message_max = 16 * 2 ** 20

/** The most bytes that may wait for a client. One that reads too slowly is disconnected. */
const unsent_max = 64 * 2 ** 20

/** A message with gRPC's prefix: not compressed, and its length. */
function framed(message: Uint8Array): Buffer {
  const head = Buffer.alloc(5)
  head.writeUInt32BE(message.length, 1)
  return Buffer.concat([head, message])
}

/** Returns a function that extracts messages from incoming chunks. That returns false for invalid data. */
function unframe(take: (message: Uint8Array) => void): (chunk: Buffer) => boolean {
  const chunks: Array<Buffer> = []
  let length = 0
  let needed = 5
  return (chunk) => {
    chunks.push(chunk)
    length += chunk.length
    while (length >= needed) {
      const bytes = Buffer.concat(chunks.splice(0))
      const end = 5 + bytes.readUInt32BE(1)
      if (bytes[0] !== 0 || end > message_max) return false
      needed = end
      if (length >= end) {
        take(bytes.subarray(5, end))
        length -= end
        needed = 5
      }
      const rest = bytes.subarray(bytes.length - length)
      if (rest.length > 0) chunks.push(rest)
      if (length < needed) break
    }
    return true
  }
}

/**
 * Answers gRPC calls on a connection that was upgraded from HTTP/1. `methods` are by path: "/package.Service/Method".
 */
export function serveGrpc(socket: Duplex, methods: Readonly<Record<string, Method>>): void {
  const session = performServerHandshake(socket)
  dropWhenBroken(session, socket)
  session.on("stream", (stream, headers) => {
    stream.on("error", ignore)
    if (stream.destroyed) return
    const method = methods[String(headers[":path"])]
    stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true })
    if (method === undefined) end(stream, { code: 12, message: `unknown method ${headers[":path"]}` })
    else answer(stream, headers, method, socket)
  })
}

/** Ignores an error of a stream, which has closed by then. */
const ignore = (): void => {}

/**
 * Drops the connection on an error or a half-close. HTTP/2 has no half-closed connections, and nothing else would end
 * their calls.
 */
function dropWhenBroken(session: Http2Session, socket: Duplex): void {
  session.on("error", () => socket.destroy())
  socket.on("end", () => socket.destroy())
}

function answer(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, method: Method, socket: Duplex): void {
  const closed = new AbortController()
  stream.on("close", () => closed.abort())

  let isCalled = false
  const send = (message: Uint8Array): void => {
    if (stream.writableLength > unsent_max) socket.destroy()
    else if (stream.writable) stream.write(framed(message))
  }
  const take = unframe((request) => {
    if (isCalled) return
    isCalled = true
    method({ headers, request, send }).pipe(
      Effect.match({
        onSuccess: (last) => {
          if (last) send(last)
          end(stream)
        },
        onFailure: (failure) => end(stream, failure),
      }),
      Effect.catchCause((cause) =>
        Effect.andThen(
          Effect.logError("a build failed", cause),
          Effect.sync(() => end(stream, { message: "internal error" })),
        ),
      ),
      (call) => Effect.runFork(call, { signal: closed.signal }),
    )
  })
  stream.on("data", (chunk: Buffer) => {
    if (!take(chunk)) socket.destroy()
  })
  stream.on("end", () => {
    if (!isCalled) end(stream, { code: 13, message: "the call has no request" })
  })
}

/** The longest details of an error. Clients limit the size of headers, so longer ones are left out. */
const details_max = 48 * 1024

function end(stream: ServerHttp2Stream, failure?: GrpcFailure): void {
  if (!stream.writable) return
  const { code = 2, message = "", details = [] } = failure ?? { code: 0 }
  const status = Buffer.from(encode(Status, { code, message, details })).toString("base64")
  stream.once("wantTrailers", () =>
    stream.sendTrailers({
      "grpc-status": String(code),
      ...(message !== "" && { "grpc-message": encodeURIComponent(message) }),
      ...(details.length > 0 && status.length < details_max && { "grpc-status-details-bin": status }),
    }),
  )
  stream.end()
}

/** A bidirectional streaming call. */
export interface OpenCall {
  readonly send: (message: Uint8Array) => void
  /** Sends messages after all earlier ones, each when the other side has room. */
  readonly sendAll: (messages: Iterable<Uint8Array>) => void
  /** Ends the call after everything has been sent. */
  readonly end: () => void
}

/** The sending side of a call. `abandon` ends it, and drops what has not been sent yet. */
function openCall(stream: Duplex): OpenCall & { readonly abandon: () => void } {
  const waiting: Array<Iterator<Uint8Array>> = []
  let ends = false
  const flush = (): void => {
    while (waiting[0] && stream.writable && !stream.writableNeedDrain) {
      const next = waiting[0].next()
      if (next.done) waiting.shift()
      else stream.write(framed(next.value))
    }
    if (ends && waiting.length === 0 && stream.writable) stream.end()
  }
  stream.on("drain", flush)
  const sendAll = (messages: Iterable<Uint8Array>): void => {
    waiting.push(messages[Symbol.iterator]())
    flush()
  }
  const end = (): void => {
    ends = true
    flush()
  }
  return {
    send: (message) => sendAll([message]),
    sendAll,
    end,
    abandon: () => {
      waiting.length = 0
      end()
    },
  }
}

/** Calls gRPC services over a connection that was upgraded from HTTP/1. */
export class GrpcClient {
  readonly #socket: Duplex
  readonly #session: ClientHttp2Session

  constructor(socket: Duplex) {
    this.#socket = socket
    this.#session = connect("http://localhost", { createConnection: () => socket })
    dropWhenBroken(this.#session, socket)
  }

  get isOpen(): boolean {
    return !this.#session.destroyed && !this.#session.closed
  }

  onClose(listener: () => void): void {
    this.#session.on("close", listener)
  }

  /** Opens a call. `begin` sends the first message, and `take` handles each reply. The effect ends with the call. */
  stream(
    path: string,
    headers: OutgoingHttpHeaders,
    take: (message: Uint8Array, call: OpenCall) => void,
    begin?: (call: OpenCall) => void,
  ): Effect.Effect<void, GrpcFailure> {
    return Effect.callback((resume) => {
      const gone = { code: 14, message: "the client is gone" }
      if (!this.isOpen) return resume(Effect.fail(gone))
      const stream = this.#session.request({
        ...headers,
        ":method": "POST",
        ":path": path,
        "content-type": "application/grpc",
        te: "trailers",
      })
      const call = openCall(stream)
      let isAbandoned = false
      const abandon = (): void => {
        isAbandoned = true
        call.abandon()
      }
      let failure: GrpcFailure | undefined = gone
      const finish = (found: IncomingHttpHeaders): void => {
        const code = found["grpc-status"]
        if (code !== undefined)
          failure = code === "0" ? undefined : { code: Number(code), message: textOf(String(found["grpc-message"])) }
      }
      const unpack = unframe((message) => {
        try {
          if (!isAbandoned) take(message, call)
        } catch (error) {
          abandon()
          resume(Effect.fail({ code: 13, message: String(error) }))
        }
      })
      stream.on("response", finish)
      stream.on("trailers", finish)
      stream.on("data", (chunk: Buffer) => {
        if (!unpack(chunk)) this.#socket.destroy()
      })
      stream.on("error", ignore)
      stream.on("close", () => resume(failure ? Effect.fail(failure) : Effect.void))
      begin?.(call)
      return Effect.sync(abandon)
    })
  }

  /** A call with one request and one answer. */
  call(path: string, request: Uint8Array): Effect.Effect<Uint8Array, GrpcFailure> {
    let answered = new Uint8Array()
    const asked = this.stream(
      path,
      {},
      (message) => (answered = new Uint8Array(message)),
      (call) => {
        call.send(request)
        call.end()
      },
    )
    return Effect.map(asked, () => answered)
  }
}

function textOf(encoded: string): string {
  try {
    return decodeURIComponent(encoded)
  } catch {
    return encoded
  }
}
