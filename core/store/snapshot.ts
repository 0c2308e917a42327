import { type Change, type ChangeSet, changeSetHead, formatFor, parseChangeSet } from "./change.ts"
import type { Reader } from "./reader.ts"
import { sizeOf } from "./size.ts"
import { tableNames } from "./tables.ts"

/*
 * Snapshots of the store: the index of the last entry in it (8 bytes, big-endian), and a change set that puts every object. It is written and read in
 * portions, because a string holds no more than 512 MiB, and because a large one in one piece would keep a manager from its heartbeats.
 */

const index_bytes = 8

/** How many changes are encoded as JSON at a time, unless they are large. */
const changesPerText = 100

/** About how many bytes of JSON are encoded or parsed at a time. */
const portion_bytes = 256 * 1024

const encoder = new TextEncoder()
const decoder = new TextDecoder("utf-8", { fatal: true })

/** Encodes the objects that a store has now, whatever is written to it meanwhile. */
export class SnapshotWriter {
  readonly #changes: ReadonlyArray<Change>
  #bytes: Uint8Array
  #length = index_bytes
  #next = 0

  /** `expected_bytes` is an estimate of the snapshot's size. */
  constructor(store: Reader, index: number, expected_bytes: number) {
    const changes: Array<Change> = []
    for (const table of tableNames)
      for (const object of store.all(table)) changes.push({ op: "put", table, object } as Change)
    this.#changes = changes
    this.#bytes = new Uint8Array(Math.ceil(expected_bytes * 1.1) + 1024)
    new DataView(this.#bytes.buffer).setBigUint64(0, BigInt(index))
    this.#add(changeSetHead(formatFor(this.#changes)))
  }

  /** Encodes about `bytes` more. Returns the snapshot once it is complete. */
  write(bytes: number): Uint8Array | undefined {
    const until = this.#length + bytes
    while (this.#next < this.#changes.length) {
      if (this.#length >= until) return undefined
      const from = this.#next
      let text_bytes = 0
      while (this.#next < this.#changes.length && this.#next - from < changesPerText && text_bytes < portion_bytes)
        text_bytes += sizeOf(this.#changes[this.#next++])
      this.#addList(this.#changes.slice(from, this.#next))
    }
    this.#add("]}")
    return this.#bytes.subarray(0, this.#length)
  }

  /**
   * Appends changes. The list's brackets are overwritten in the buffer, because slicing a large string would copy it.
   */
  #addList(changes: ReadonlyArray<Change>): void {
    // The first list's opening bracket overwrites the identical one that ends the head.
    const isFirst = this.#bytes[this.#length - 1] === bracket
    if (isFirst) this.#length--
    const from = this.#length
    this.#add(JSON.stringify(changes))
    if (!isFirst) this.#bytes[from] = comma
    this.#length--
  }

  #add(text: string): void {
    for (let rest = text; ; ) {
      const { read, written } = encoder.encodeInto(rest, this.#bytes.subarray(this.#length))
      this.#length += written
      if (read === rest.length) return
      rest = rest.slice(read)
      const larger = new Uint8Array(Math.ceil(this.#bytes.length * 1.5) + 3 * rest.length)
      larger.set(this.#bytes)
      this.#bytes = larger
    }
  }
}

/** Reads a snapshot. */
export class SnapshotReader {
  /** The index of the last entry in the snapshot. */
  readonly index: number
  readonly #bytes: Uint8Array
  /** The prefix of every portion, which names the format. */
  readonly #head: string
  readonly #first: number
  #next: number

  constructor(bytes: Uint8Array) {
    this.index = Number(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0))
    this.#bytes = bytes
    this.#first = bytes.indexOf(bracket, index_bytes) + 1
    this.#next = this.#first
    this.#head = decoder.decode(bytes.subarray(index_bytes, this.#next))
  }

  /** Whether nothing has been read yet. */
  get isUnread(): boolean {
    return this.#next === this.#first
  }

  /** The next objects; undefined after the last. */
  read(): ChangeSet | undefined {
    if (this.#next >= this.#bytes.length) return undefined
    for (let size = portion_bytes; ; size *= 2) {
      const end = this.#endOfChange(this.#next + size)
      const isLast = end === this.#bytes.length
      try {
        const text = decoder.decode(this.#bytes.subarray(this.#next, end))
        const changes = parseChangeSet(`${this.#head}${text}${isLast ? "" : "]}"}`)
        this.#next = isLast ? end : end + 1
        return changes
      } catch (error) {
        // The comma may have been inside an object, which cuts the JSON short. Retry with a longer portion.
        if (isLast || !(error instanceof SyntaxError)) throw error
      }
    }
  }

  /** The first comma between two objects from `from` on, or the end. */
  #endOfChange(from: number): number {
    const bytes = this.#bytes
    for (let at = from; ; at++) {
      at = at < bytes.length ? bytes.indexOf(comma, at) : -1
      if (at < 0) return bytes.length
      if (between.every((byte, i) => bytes[at + i] === byte)) return at
    }
  }
}

const comma = 0x2c
const bracket = 0x5b

/** The separator of two changes. It cannot occur in a string, where quotation marks are escaped. */
const between = encoder.encode('},{"op":"').subarray(1)
