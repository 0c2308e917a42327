import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2"
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire"
import { type Expected, reporting } from "../../core/unexpected.ts"
import { hashOf } from "../../nodes/shipping/chunk-store.ts"
import type { Engine } from "../engine-client.ts"
import { ByteReader, joined } from "./tar-stream.ts"

const silence_ms_max = 30_000
/** The flow-control window. With HTTP/2's default of 64 KiB, a remote builder would wait for each round trip. */
const window_bytes = 4 * 2 ** 20
/** The size of a gRPC message's prefix: a flag for compression, and the length. */
const prefix_bytes = 5
/** The fields of ReadContentRequest and ReadContentResponse (containerd api/services/content/v1/content.proto). */
const fields = { digest: 1, data: 2 }

export const absentBlob = /^gRPC status 5:/
/** The expected errors: an engine or a proxy without the service, and a blob that BuildKit lacks. */
export const noContent: ReadonlyArray<Expected> = [400, 403, 404, 501, /^gRPC status 12:/, absentBlob]

/** Calls `use` with the engine's content store. Returns undefined if the store cannot be opened. */
export async function withContentStore<A>(
  engine: Engine,
  signal: AbortSignal | undefined,
  use: (store: ContentStore) => Promise<A>,
): Promise<A | undefined> {
  const ended = new AbortController()
  try {
    const opening = ContentStore.open(engine, signal ? AbortSignal.any([signal, ended.signal]) : ended.signal)
    const store = await opening.catch(reporting("cannot read the engine's blobs", ...noContent))
    return store && (await use(store))
  } finally {
    ended.abort()
  }
}

/** The blobs that an engine's BuildKit serves, read-only, on the engine's own socket. */
export class ContentStore {
  readonly #session: ClientHttp2Session
  #failure: Error | undefined

  private constructor(session: ClientHttp2Session) {
    this.#session = session
    session.on("connect", () => session.destroyed || session.setLocalWindowSize(window_bytes))
    session.on("error", (error) => {
      this.#failure = error
    })
  }

  /** Opens the store, which stays open until the signal is aborted. */
  static async open(engine: Engine, signal: AbortSignal): Promise<ContentStore> {
    const socket = await engine.hijack("/grpc", { headers: { Upgrade: "h2c" }, signal })
    const settings = { initialWindowSize: window_bytes }
    const session = connect("http://engine", { createConnection: () => socket, settings })
    signal.addEventListener("abort", () => {
      session.destroy()
      socket.destroy()
    })
    return new ContentStore(session)
  }

  /** Reads a small blob, and checks it against its digest. */
  async whole(digest: string): Promise<Buffer> {
    const content = await joined(this.read(digest))
    if (`sha256:${hashOf(content)}` !== digest) throw new Error(`the content of ${digest} has another digest`)
    return content
  }

  async *read(digest: string): AsyncGenerator<Uint8Array> {
    if (this.#failure) throw this.#failure
    const call = this.#session.request({
      ":method": "POST",
      ":path": "/containerd.services.content.v1.Content/Read",
      "content-type": "application/grpc",
      te: "trailers",
    })
    // A call that fails at once has its status in the headers.
    const result: IncomingHttpHeaders = {}
    for (const event of ["response", "trailers"]) call.on(event, (headers) => Object.assign(result, headers))
    call.setTimeout(silence_ms_max, () => call.destroy(new Error(`reading ${digest} timed out`)))
    call.end(readRequest(digest))

    const response = new ByteReader(call)
    const take = (length: number): Promise<Buffer> => joined(response.upTo(response.position + length))
    for (let prefix = await take(prefix_bytes); prefix.length > 0; prefix = await take(prefix_bytes))
      yield* dataOf(await take(prefix.readUInt32BE(1)))

    const { "grpc-status": status, "grpc-message": message = "the response is incomplete" } = result
    if (status !== "0") throw new Error(`gRPC status ${status}: ${message}`)
  }
}

function readRequest(digest: string): Buffer {
  const message = new BinaryWriter().tag(fields.digest, WireType.LengthDelimited).string(digest).finish()
  const prefix = Buffer.alloc(prefix_bytes)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

function* dataOf(message: Uint8Array): Generator<Uint8Array> {
  const reader = new BinaryReader(message)
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag()
    if (field === fields.data) yield reader.bytes()
    else reader.skip(type)
  }
}
