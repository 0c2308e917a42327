import type { Duplex } from "node:stream"
import * as Schema from "effect/Schema"
import { PermanentError } from "./permanent-error.ts"

const Count = Schema.Number.check(Schema.isInt(), Schema.isGreaterThanOrEqualTo(0))
/** The number of a large file's inode at the source, which is its name at the target until the last pass. */
const Inode = Schema.String.check(Schema.isPattern(/^\d{1,20}$/))

const message = <const Type extends string, const Fields extends Schema.Struct.Fields>(type: Type, fields: Fields) =>
  Schema.Struct({ type: Schema.Literal(type), ...fields })

/**
 * The messages between the two ends of a copy. They come from another host, so all of them are validated. Paths are
 * bytes, as latin1.
 */
const Message = Schema.Union([
  /** Starts a pass. `needed` is the size of the whole volume on disk, in bytes. */
  message("pass", { isLast: Schema.Boolean, verify: Schema.Boolean, needed: Count, engine: Schema.String }),
  /**
   * The target's reply to "pass". `isComplete` means that there is nothing to copy, because the copy is sealed or both
   * nodes have the same engine.
   */
  message("ready", { isComplete: Schema.Boolean }),
  /**
   * Asks the target to compare files between passes. The payload has paths and their
   * shapes (`Entry.shape`), each ended by a zero byte.
   */
  message("compare", {}),
  /** The reply to "compare". The payload has the paths whose copies differ. */
  message("differing", {}),
  /** Small files that have changed. The payload has their paths, each ended by a zero byte. */
  message("changed", {}),
  /** Announces a large file. Each pass announces all of them, changed or not. */
  message("large", { inode: Inode, path: Schema.String }),
  /**
   * Asks for a large file's hashes. The target sends them as payloads, and the source then sends the blocks that
   * differ.
   */
  message("file", { inode: Inode, size: Count }),
  message("hashes", {}),
  message("blocks", { numbers: Schema.Array(Count) }),
  message("file-end", { mtime: Schema.String.check(Schema.isPattern(/^-?\d{1,20}\.\d{9}$/)) }),
  message("digest", { digest: Schema.String }),
  /** Reports that all large files of this pass have been announced and sent. */
  message("large-end", {}),
  /**
   * Starts the target's rsync. `abilities` are the capabilities that the sender's rsync puts on its server's command
   * line.
   */
  message("rsync", { abilities: Schema.String.check(Schema.isPattern(/^e\d*\.[a-zA-Z]*$/)) }),
  message("rsync-data", {}),
  message("rsync-end", {}),
  message("exit", { code: Schema.Number, said: Schema.String }),
  /** Asks the target to flush. After the last pass it answers with the digest of its listing. */
  message("pass-end", {}),
  /** Carries a piece of the manifest of a project path's copy. */
  message("manifest", {}),
  /** Carries a piece of the archive of files that were set aside beside a project path's copy. */
  message("aside", {}),
  message("seal", { digest: Schema.String, labels: Schema.Record(Schema.String, Schema.String) }),
  message("sealed", {}),
  message("error", { error: Schema.String, isPermanent: Schema.optionalKey(Schema.Boolean) }),
])

export type Message = typeof Message.Type
export type Received<Type = Message["type"]> = Extract<Message, { readonly type: Type }> & { readonly payload: Buffer }

const decode = Schema.decodeUnknownSync(Message)

const head_bytes = 8
/** The size limit of a message's JSON, and of its payload. */
const part_bytes_max = 1024 * 1024

/** Thrown when the stream to the other node has ended or broken. */
export class ConnectionLost extends Error {
  override readonly name = "ConnectionLost"
  constructor() {
    super("the connection to the other node broke")
  }
}

/**
 * Sends and receives messages with payloads over a stream. Each consists of the two lengths, the JSON and the payload.
 */
export class Channel {
  readonly #stream: Duplex
  readonly #chunks: AsyncIterator<Buffer>
  #unread: Buffer = Buffer.alloc(0)

  constructor(stream: Duplex) {
    this.#stream = stream.on("error", () => undefined)
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  /** Sends a message, and waits while the other end is behind. The payload may be reused as soon as this is called. */
  async send(message: Message, payload: Buffer = Buffer.alloc(0)): Promise<void> {
    const json = Buffer.from(JSON.stringify(message))
    const head = Buffer.allocUnsafe(head_bytes)
    head.writeUInt32BE(json.length, 0)
    head.writeUInt32BE(payload.length, 4)
    if (!(await write(this.#stream, Buffer.concat([head, json, payload])))) throw new ConnectionLost()
  }

  /** Returns the next message, which must be of one of these types. Throws if the other end has sent an error. */
  async receive<Type extends Message["type"]>(...types: ReadonlyArray<Type>): Promise<Received<Type>> {
    const head = await this.#read(head_bytes)
    const json_bytes = head.readUInt32BE(0)
    const payload_bytes = head.readUInt32BE(4)
    if (json_bytes > part_bytes_max || payload_bytes > part_bytes_max) throw new Error("the other node sent too much")
    const body = await this.#read(json_bytes + payload_bytes)
    const message = decode(JSON.parse(body.toString("utf8", 0, json_bytes)))
    if (message.type === "error") {
      const reason = `the target failed: ${message.error}`
      throw message.isPermanent ? new PermanentError(reason) : new Error(reason)
    }
    if (!types.some((type) => type === message.type)) throw new Error(`the other node sent ${message.type} out of turn`)
    return { ...message, payload: body.subarray(json_bytes) } as Received<Type>
  }

  /**
   * Discards all that the other end still sends, so that it is not blocked in a write and can read this end's last
   * message.
   */
  async drain(): Promise<void> {
    for (;;) if ((await this.#next()) === undefined) return
  }

  async #read(bytes: number): Promise<Buffer> {
    const parts = [this.#unread]
    for (let length = this.#unread.length; length < bytes; ) {
      const chunk = await this.#next()
      if (chunk === undefined) throw new ConnectionLost()
      parts.push(chunk)
      length += chunk.length
    }
    const all = parts.length === 1 ? this.#unread : Buffer.concat(parts)
    this.#unread = all.subarray(bytes)
    return all.subarray(0, bytes)
  }

  #next(): Promise<Buffer | undefined> {
    return this.#chunks.next().then(
      ({ done, value }) => (done ? undefined : value),
      () => undefined,
    )
  }
}

/** Writes bytes, and resolves when the stream has taken them. The result is false if it is closed. */
export const write = (stream: NodeJS.WritableStream, bytes: Uint8Array): Promise<boolean> =>
  new Promise((resolve) => stream.write(bytes, (error) => resolve(!error)))

const packed_bytes = 256 * 1024

/** Packs texts into payloads of a bounded size. Each text ends with a zero byte. */
export function* packTexts(texts: Iterable<string>): Generator<Buffer> {
  let packed = ""
  for (const text of texts) {
    packed += `${text}\0`
    if (packed.length < packed_bytes) continue
    yield Buffer.from(packed, "latin1")
    packed = ""
  }
  if (packed !== "") yield Buffer.from(packed, "latin1")
}

export const unpackTexts = (payload: Buffer): ReadonlyArray<string> =>
  payload.toString("latin1").split("\0").slice(0, -1)
