import type { Ticket } from "../io.ts"
import type { Index, Snapshot } from "../types.ts"

/**
 * The contents of a save: the entries from `from` on, and any truncation, snapshot and compaction that precede them.
 */
export interface SavePlan {
  readonly from: Index
  readonly truncateFrom: Index | undefined
  readonly snapshot: Snapshot | undefined
  readonly compactTo: Index | undefined
}

interface PendingSave {
  readonly ticket: Ticket
  /**
   * The last index at which the disk equals the log once this save is durable. It is lowered if entries are replaced
   * meanwhile.
   */
  valid: Index
  /** End of the disk's log after this save. */
  readonly end: Index
  readonly snapshot: Snapshot | undefined
  readonly compactTo: Index | undefined
}

/** Tracks which part of a log is on disk, which is in pending saves, and which has yet to be put in a save. */
export class Durability {
  /** Last index at which the disk equals the log. */
  #durable: Index
  /** End of the disk's log after all durable saves. */
  #end: Index
  /** End of the disk's log after all pending saves. */
  #pendingEnd: Index
  /** The first entry that has yet to be put in a save. */
  #unsaved: Index
  #snapshot: Snapshot | undefined
  #compactTo: Index | undefined
  readonly #pending: PendingSave[] = []

  constructor(lastIndex: Index) {
    this.#durable = lastIndex
    this.#end = lastIndex
    this.#pendingEnd = lastIndex
    this.#unsaved = lastIndex + 1
  }

  get durable(): Index {
    return this.#durable
  }

  /** Whether a log that ends at `lastIndex` has changes that are not in a save yet. */
  hasUnsaved(lastIndex: Index): boolean {
    return this.#unsaved <= lastIndex || this.#snapshot !== undefined || this.#pendingEnd >= this.#unsaved
  }

  /** Records that the entries from `from` on were removed from the log. */
  truncated(from: Index): void {
    if (from < this.#unsaved) this.#unsaved = from
    if (this.#durable >= from) this.#durable = from - 1
    for (const save of this.#pending) save.valid = Math.min(save.valid, from - 1)
  }

  /** Records that the log has a new snapshot, and has dropped its entries up to `compactTo`. */
  compacted(snapshot: Snapshot, compactTo: Index): void {
    this.#snapshot = snapshot
    this.#compactTo = compactTo
    if (this.#unsaved <= compactTo) this.#unsaved = compactTo + 1
  }

  /** Starts the save with this ticket, which contains everything up to `lastIndex`. */
  start(ticket: Ticket, lastIndex: Index): SavePlan {
    const from = this.#unsaved
    const snapshot = this.#snapshot
    const compactTo = this.#compactTo
    const truncateFrom = this.#pendingEnd >= from ? from : undefined
    this.#snapshot = undefined
    this.#compactTo = undefined
    this.#unsaved = lastIndex + 1
    this.#pendingEnd = lastIndex
    this.#pending.push({ ticket, valid: lastIndex, end: lastIndex, snapshot, compactTo })
    return { from, truncateFrom, snapshot, compactTo }
  }

  /** Records that the saves up to this ticket are durable. */
  saved(ticket: Ticket): void {
    let oldest = this.#pending[0]
    while (oldest !== undefined && oldest.ticket <= ticket) {
      if (oldest.valid > this.#durable) this.#durable = oldest.valid
      this.#end = oldest.end
      this.#pending.shift()
      oldest = this.#pending[0]
    }
  }

  /**
   * Records that this save and later ones failed, so that their contents are saved again. `offset` is the last
   * compacted index.
   */
  failed(ticket: Ticket, offset: Index): void {
    let latest = this.#pending.at(-1)
    while (latest !== undefined && latest.ticket >= ticket) {
      this.#snapshot ??= latest.snapshot
      this.#compactTo ??= latest.compactTo
      this.#pending.pop()
      latest = this.#pending.at(-1)
    }
    this.#pendingEnd = latest?.end ?? this.#end
    this.#unsaved = Math.max(latest?.valid ?? this.#durable, offset) + 1
  }
}
