import { type ChangeSet, decodeChangeSet } from "../../core/store/change.ts"
import type { ClusterStore } from "../../core/store/store.ts"

/** The most decoded entries that wait for a second manager to read them. That manager may be down, and never do so. */
const kept_max = 8

/**
 * Decodes each log entry once for two managers. Both then hold the same objects, which never change, so a large cluster
 * takes a third less memory.
 */
export class SharedEntries {
  readonly #read = new Map<Uint8Array, ChangeSet>()

  /** The last snapshot, and the last entry that it covers. */
  #snapshot: { readonly last: Uint8Array; readonly data: Uint8Array } | undefined

  /**
   * Encodes a snapshot, or reuses the last one: managers that have applied the same entry have the same objects (Raft's
   * log matching).
   */
  readonly encode = (store: ClusterStore, last: Uint8Array | undefined): Uint8Array => {
    if (last && this.#snapshot?.last === last) return this.#snapshot.data
    const data = store.encode()
    this.#snapshot = last && { last, data }
    return data
  }

  readonly decode = (data: Uint8Array, index: number): ChangeSet => {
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
