import type { Entry, Index, Term } from "../types.ts"

/** The bytes that are counted for an entry besides its data: index, term, kind and framing. */
const entryOverhead_bytes = 16

/** The entries of a log in memory: consecutive, from `offset` + 1 on. */
export class Entries {
  /** Last index that is compacted. */
  #offset: Index
  /** Term of the entry at the offset, if known. */
  #offsetTerm: Term | undefined
  readonly #list: Entry[]
  #lastSlice: { from: Index; to: Index; entries: ReadonlyArray<Entry> } | undefined

  constructor(offset: Index, list: ReadonlyArray<Entry>) {
    this.#offset = offset
    this.#list = [...list]
  }

  get offset(): Index {
    return this.#offset
  }

  get lastIndex(): Index {
    return this.#offset + this.#list.length
  }

  get last(): Entry | undefined {
    return this.#list[this.#list.length - 1]
  }

  term(index: Index): Term | undefined {
    if (index === this.#offset) return this.#offsetTerm
    return this.#list[index - this.#offset - 1]?.term
  }

  push(entry: Entry): void {
    this.#list.push(entry)
  }

  /** Drops the entries from `from` on. */
  truncate(from: Index): void {
    this.#list.length = from - this.#offset - 1
    this.#lastSlice = undefined
  }

  /** Drops the entries up to and including `index`. */
  dropUpTo(index: Index): void {
    this.#offsetTerm = this.term(index)
    // Splice in place: a discarded list would keep its entries alive through many garbage collections, at twice the
    // cost of everything else.
    this.#list.splice(0, index - this.#offset)
    this.#offset = index
    this.#lastSlice = undefined
  }

  /** Drops all entries and continues after `index`. */
  restart(index: Index): void {
    this.#list.length = 0
    this.#offset = index
    this.#offsetTerm = undefined
    this.#lastSlice = undefined
  }

  /** The entries in [from, to). Cached, as the save and each follower mostly need the same range. */
  slice(from: Index, to: Index): ReadonlyArray<Entry> {
    if (from >= to) return nothing
    const last = this.#lastSlice
    if (last !== undefined && last.from === from && last.to === to) return last.entries
    const entries = this.#list.slice(from - this.#offset - 1, to - this.#offset - 1)
    this.#lastSlice = { from, to, entries }
    return entries
  }

  /** Bytes of data in [from, to). */
  bytes(from: Index, to: Index): number {
    let bytes = 0
    for (let index = from; index < to; index++) bytes += this.#list[index - this.#offset - 1]?.data.length ?? 0
    return bytes
  }

  /**
   * The index after which a compaction up to `index` keeps entries, so that at most `count` entries with at most
   * `bytes_max` of data remain.
   */
  tailBefore(index: Index, count: number, bytes_max: number): Index {
    const lowest = Math.max(this.#offset, index - count)
    let from = index
    for (let bytes = 0; from > lowest; from--) {
      bytes += this.#list[from - this.#offset - 1]?.data.length ?? 0
      if (bytes > bytes_max) break
    }
    return from
  }

  /** Entries from `from` on, up to `bytes_max`, but at least one if there is one. */
  fitting(from: Index, bytes_max: number): ReadonlyArray<Entry> {
    const end = this.lastIndex
    let to = from
    let bytes = 0
    for (; to <= end; to++) {
      bytes += entryOverhead_bytes + (this.#list[to - this.#offset - 1]?.data.length ?? 0)
      if (bytes > bytes_max && to > from) break
    }
    return this.slice(from, to)
  }
}

const nothing: ReadonlyArray<Entry> = []
