import { type Applied, type ChangeSet, decodeChangeSet } from "../../core/store/change.ts"
import type { ClusterStore } from "../../core/store/store.ts"

/** Entries that are kept for managers that may be down. */
const kept_max = 8

/**
 * Reads each entry of the log once for two managers. Both then hold the very same objects, which never change; a
 * large cluster takes a third less memory.
 */
export class SharedEntries {
  readonly #read = new Map<Uint8Array, ChangeSet>()

  /** By index, what the first manager applied, if `trust` is used. */
  readonly #applied = new Map<number, ChangeSet>()

  /** The last snapshot, and the entry up to which it goes. */
  #snapshot: { readonly last: Uint8Array; readonly data: Uint8Array } | undefined

  /** Managers that have applied the same entry have the same objects (Raft's log matching), and so the same snapshot. */
  readonly encode = (store: ClusterStore, last: Uint8Array | undefined): Uint8Array => {
    if (last && this.#snapshot?.last === last) return this.#snapshot.data
    const data = store.encode()
    this.#snapshot = last && { last, data }
    return data
  }

  /** Lets the other managers apply these objects without decoding the entry, so that nothing tests its encoding. */
  trust(index: number, applied: ReadonlyArray<Applied>): void {
    if (applied.length === 0 || this.#applied.has(index)) return
    // The compiler does not know that the table and the object of a change belong together.
    const changes = applied.map(({ table, id, after }) =>
      after ? { op: "put", table, object: after } : { op: "delete", table, id },
    ) as ChangeSet
    this.#applied.set(index, changes)
    const [oldest] = this.#applied.keys()
    if (this.#applied.size > kept_max && oldest) this.#applied.delete(oldest)
  }

  readonly decode = (data: Uint8Array, index: number): ChangeSet => {
    const applied = this.#applied.get(index)
    if (applied) return applied
    const known = this.#read.get(data)
    if (known) {
      this.#read.delete(data)
      return known
    }
    const changes = decodeChangeSet(data)
    const Version = { Index: index }
    for (const change of changes) if (change.op === "put") Object.assign(change.object, { Version })
    this.#read.set(data, changes)
    const [oldest] = this.#read.keys()
    if (this.#read.size > kept_max && oldest) this.#read.delete(oldest)
    return changes
  }
}
