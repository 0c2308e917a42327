import { headerText } from "../../core/tar/tar-header.ts"
import { block } from "../../core/tar/tar-reader.ts"
import { CliError } from "../errors.ts"

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** Reads a stream in parts of given lengths. */
export class ByteReader {
  readonly #source: AsyncIterator<Uint8Array> | Iterator<Uint8Array>
  #rest: Uint8Array = new Uint8Array()
  /** How many bytes were read. */
  position = 0

  constructor(source: Bytes) {
    this.#source = Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]()
  }

  /** The bytes up to a position, or to the end of the stream if that comes first. */
  async *upTo(end: number): AsyncGenerator<Uint8Array> {
    while (this.position < end) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next()
        if (next.done) return
        this.#rest = next.value
      }
      const piece = this.#rest.subarray(0, end - this.position)
      this.#rest = this.#rest.subarray(piece.length)
      this.position += piece.length
      yield piece
    }
  }

  async skipTo(end: number): Promise<void> {
    const pieces = this.upTo(end)
    while (!(await pieces.next()).done);
  }
}

export async function joined(source: Bytes): Promise<Buffer> {
  const pieces: Array<Uint8Array> = []
  for await (const piece of source) pieces.push(piece)
  return Buffer.concat(pieces)
}

export async function* prepended(start: Uint8Array, rest: Bytes): AsyncGenerator<Uint8Array> {
  yield start
  yield* rest
}

export async function* observed(source: Bytes, observe: (bytes: Uint8Array) => unknown): AsyncGenerator<Uint8Array> {
  for await (const bytes of source) {
    await observe(bytes)
    yield bytes
  }
}

export interface TarEntry {
  readonly header: Buffer
  /** The header's own name and type flag. Extended headers are entries of their own. */
  readonly name: string
  readonly type: string
  readonly size: number
  /** The offset of the entry's content in the archive. */
  readonly position: number
  /** Reads the next bytes of the entry's content; by default, all that are left. What is not read is skipped. */
  readonly read: (length?: number) => AsyncIterable<Uint8Array>
}

/** The entries of a tar archive of any size. It reads the stream to its end. */
export async function* tarEntries(source: Bytes): AsyncGenerator<TarEntry> {
  const reader = new ByteReader(source)
  for (;;) {
    const header = await joined(reader.upTo(reader.position + block))
    if (header.every((byte) => byte === 0)) break
    const digits = headerText(header, 124, 12).trim()
    if (header.length < block || !/^[0-7]*$/.test(digits))
      throw new CliError("the image has an invalid tar header, or a layer of 8 GiB or more")

    const name = headerText(header, 0, 100)
    // The oldest format marks a folder only by its slash. A name that fills its field may have been cut there.
    const type = headerText(header, 156, 1) || (name.endsWith("/") && name.length < 100 ? "5" : "0")
    // As in Go's archive/tar, links, devices, folders and pipes have no content, whatever size they state.
    const size = "123456".includes(type) ? 0 : Number.parseInt(digits || "0", 8)
    const { position } = reader
    const end = position + size
    const read = (length = size) => reader.upTo(Math.min(end, reader.position + length))
    yield { header, name, type, size, position, read }
    await reader.skipTo(Math.ceil(end / block) * block)
    if (reader.position < end) throw new CliError("the image's archive is incomplete")
  }
  await reader.skipTo(Number.POSITIVE_INFINITY)
}
