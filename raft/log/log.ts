import { ConfigurationLog } from "../confchange/configuration-log.ts"
import { InvariantViolation } from "../invariant.ts"
import type { Ticket } from "../io.ts"
import { Configuration } from "../quorum/configuration.ts"
import type { Entry, EntryKind, Index, MemberId, Save, Snapshot, Term } from "../types.ts"
import { Durability } from "./durability.ts"
import { Entries } from "./entries.ts"

/** Persistent state from which a Log starts. */
export interface RestoredLog {
  readonly snapshot?: Snapshot | undefined
  readonly entries: ReadonlyArray<Entry>
  readonly commit: Index
  /**
   * The last entry that the state machine has applied and kept, or 0 for none. If it is below the snapshot's index, the
   * snapshot is restored.
   */
  readonly applied: Index
  /** The voters before the first configuration entry. */
  readonly voters: ReadonlyArray<MemberId>
}

/**
 * A member's log in memory. Invariants:
 *
 *     offset <= snapshot index <= delivered <= min(commit, durable), and commit <= lastIndex, durable <= lastIndex
 *
 * except while a received snapshot is being saved, when `delivered` and `durable` lag behind it. Only entries after `commit` are ever replaced.
 */
export class Log {
  readonly configurations: ConfigurationLog
  readonly #entries: Entries
  readonly #durability: Durability
  /** The last entry that was delivered to the application. */
  #delivered: Index
  #commit: Index
  #uncommittedBytes: number
  #uncompactedBytes: number
  #snapshot: Snapshot | undefined
  /** Snapshot that the application must restore first. */
  #restoring: Snapshot | undefined

  constructor(restored: RestoredLog) {
    const { snapshot, entries, applied, voters } = restored
    const offset = entries[0] === undefined ? (snapshot?.index ?? 0) : entries[0].index - 1
    this.#snapshot = snapshot
    this.#entries = new Entries(offset, entries)
    this.#durability = new Durability(this.lastIndex)
    this.configurations = new ConfigurationLog(
      snapshot?.index ?? 0,
      new Configuration(snapshot?.configuration ?? { voters }),
    )
    this.#restoring = applied < this.snapshotIndex ? snapshot : undefined
    this.#delivered = Math.max(applied, this.snapshotIndex)
    this.#commit = Math.max(restored.commit, this.#delivered)
    this.#uncompactedBytes = this.#entries.bytes(this.snapshotIndex + 1, this.#commit + 1)
    this.#uncommittedBytes = this.#entries.bytes(this.#commit + 1, this.lastIndex + 1)
    this.#checkRestored(entries)
  }

  /** The last compacted index. The log holds only the entries after it. */
  get offset(): Index {
    return this.#entries.offset
  }

  get lastIndex(): Index {
    return this.#entries.lastIndex
  }

  get lastTerm(): Term {
    return this.#entries.last?.term ?? this.#snapshot?.term ?? 0
  }

  get commit(): Index {
    return this.#commit
  }

  /** Bytes of the entries after `commit`. */
  get uncommittedBytes(): number {
    return this.#uncommittedBytes
  }

  /**
   * The bytes of the entries committed since the last `snapshot-due`, or since the snapshot that was restored or
   * installed.
   */
  get uncompactedBytes(): number {
    return this.#uncompactedBytes
  }

  get delivered(): Index {
    return this.#delivered
  }

  /** Last entry on this member's disk. */
  get durable(): Index {
    return this.#durability.durable
  }

  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }

  get snapshotIndex(): Index {
    return this.#snapshot?.index ?? 0
  }

  /** Term of the entry at `index`, 0 before the first one; undefined if it is compacted or missing. */
  term(index: Index): Term | undefined {
    if (index > this.#entries.offset) return this.#entries.term(index)
    if (index === this.snapshotIndex) return this.#snapshot?.term ?? 0
    return index === 0 ? 0 : this.#entries.term(index)
  }

  matches(index: Index, term: Term): boolean {
    return this.term(index) === term
  }

  /** Whether a log that ends at (`lastIndex`, `lastTerm`) is at least as up to date as this one (§5.4.1). */
  isUpToDate(lastIndex: Index, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)
  }

  /** The last index at or before `index` whose term is at most `term`, or the offset: where two logs may still agree. */
  findConflictByTerm(index: Index, term: Term): Index {
    let high = Math.min(index, this.lastIndex)
    let low = Math.min(this.offset, high)
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.#entries.term(middle) ?? 0) <= term) low = middle
      else high = middle - 1
    }
    return low
  }

  /** Appends an entry of this member's term as leader. */
  push(term: Term, data: Uint8Array, kind: EntryKind = "command"): Index {
    const index = this.lastIndex + 1
    this.#append({ index, term, kind, data })
    return index
  }

  /** Appends a leader's entries after a matching entry. They replace ours from the first conflict on (§5.3). */
  merge(entries: ReadonlyArray<Entry>): void {
    for (const entry of entries) {
      const term = this.term(entry.index)
      if (term === entry.term) continue
      if (term !== undefined) this.#truncate(entry.index)
      this.#append(entry)
    }
  }

  commitTo(index: Index): void {
    if (index <= this.#commit) return
    if (index > this.lastIndex)
      this.#violated(
        "entries that this member had acknowledged are gone: its disk was rolled back, for example to an old copy. It has to join again as a new member",
        { index },
      )
    const bytes = this.#entries.bytes(this.#commit + 1, index + 1)
    this.#uncommittedBytes -= bytes
    this.#uncompactedBytes += bytes
    this.#commit = index
  }

  /** Entries from `from` on, up to `bytes_max`, but at least one if there is one. */
  slice(from: Index, bytes_max: number): ReadonlyArray<Entry> {
    return this.#entries.fitting(from, bytes_max)
  }

  /** The last entries in memory, at most `count`. */
  lastEntries(count: number): ReadonlyArray<Entry> {
    return this.#entries.slice(Math.max(this.offset, this.lastIndex - count) + 1, this.lastIndex + 1)
  }

  /**
   * The index after which a compaction up to `index` keeps entries, so that at most `count` entries with at most
   * `bytes_max` of data remain.
   */
  tailBefore(index: Index, count: number, bytes_max: number): Index {
    return this.#entries.tailBefore(index, count, bytes_max)
  }

  /** Bytes that the entries in (after, to] take in memory. */
  memoryOf(after: Index, to: Index): number {
    return this.#entries.bytes(after + 1, to + 1) + (to - after) * entryMemory_bytes
  }

  /** Restarts the count of uncompacted bytes. It is called when `snapshot-due` is output. */
  resetUncompactedBytes(): void {
    this.#uncompactedBytes = 0
  }

  /** Replaces the entries up to this member's own snapshot, but keeps those after `keptAfter`. */
  compact(snapshot: Snapshot, keptAfter: Index): void {
    const { index } = snapshot
    if (index > this.#delivered || index <= this.snapshotIndex || this.term(index) !== snapshot.term)
      this.#violated("a snapshot does not fit the log", { index })
    this.#snapshot = snapshot
    const compactTo = Math.max(this.#entries.offset, Math.min(keptAfter, index))
    this.#entries.dropUpTo(compactTo)
    this.configurations.compact(index)
    this.#durability.compacted(snapshot, compactTo)
  }

  /** Replaces the whole log by a leader's snapshot, which must be newer than the commit index. */
  install(snapshot: Snapshot): void {
    const { index } = snapshot
    if (index <= this.#commit) this.#violated("a snapshot would take back what is committed", { index })
    this.#durability.truncated(this.#commit + 1)
    this.#snapshot = snapshot
    this.#restoring = snapshot
    this.#commit = index
    this.#uncommittedBytes = 0
    this.#uncompactedBytes = 0
    this.#entries.restart(index)
    this.configurations.restart(index, new Configuration(snapshot.configuration))
    this.#durability.compacted(snapshot, index)
  }

  /** Returns the snapshot to restore once it is durable, and marks it as delivered. */
  takeSnapshotToRestore(): Snapshot | undefined {
    const restoring = this.#restoring
    if (restoring === undefined || this.durable < restoring.index) return undefined
    this.#restoring = undefined
    this.#delivered = restoring.index
    return restoring
  }

  /** Returns the committed and durable entries that were not delivered before, and marks them as delivered. */
  takeCommitted(): ReadonlyArray<Entry> {
    if (!this.deliverable) return nothing
    const from = this.#delivered + 1
    this.#delivered = Math.min(this.#commit, this.durable)
    return this.#entries.slice(from, this.#delivered + 1)
  }

  /** Whether there is a snapshot or an entry to deliver. */
  get deliverable(): boolean {
    if (this.#restoring !== undefined) return this.durable >= this.#restoring.index
    return Math.min(this.#commit, this.durable) > this.#delivered
  }

  get hasUnsaved(): boolean {
    return this.#durability.hasUnsaved(this.lastIndex)
  }

  /** Starts the save with this ticket, and returns all changes that are not in an earlier save. */
  startSave(ticket: Ticket): Omit<Save, "hardState"> {
    const { from, truncateFrom, snapshot, compactTo } = this.#durability.start(ticket, this.lastIndex)
    return { snapshot, compactTo, truncateFrom, entries: this.#entries.slice(from, this.lastIndex + 1) }
  }

  /** Records that the saves up to this ticket are durable. */
  saved(ticket: Ticket): void {
    this.#durability.saved(ticket)
  }

  /** Records that the save with this ticket and all later ones failed. */
  saveFailed(ticket: Ticket): void {
    this.#durability.failed(ticket, this.offset)
  }

  #append(entry: Entry): void {
    if (entry.index !== this.lastIndex + 1 || entry.term < this.lastTerm) {
      this.#violated("an entry does not follow the log", { index: entry.index, term: entry.term })
    }
    this.#entries.push(entry)
    this.#uncommittedBytes += entry.data.length
    if (entry.kind === "configuration") this.configurations.add(entry)
  }

  #truncate(from: Index): void {
    if (from <= this.#commit) this.#violated("a committed entry would be overwritten", { from })
    this.#uncommittedBytes -= this.#entries.bytes(from, this.lastIndex + 1)
    this.#entries.truncate(from)
    this.configurations.truncate(from)
    this.#durability.truncated(from)
  }

  #checkRestored(entries: ReadonlyArray<Entry>): void {
    const { offset, snapshotIndex } = this
    if (offset > snapshotIndex) this.#violated("restored entries do not reach back to the snapshot", { offset })
    let before = { index: offset, term: this.term(offset) ?? 0 }
    for (const entry of entries) {
      if (entry.index !== before.index + 1 || entry.term < before.term)
        this.#violated("restored entries are not in order")
      if (entry.kind === "configuration" && entry.index > snapshotIndex) this.configurations.add(entry)
      before = entry
    }
    if (this.#commit > this.lastIndex) this.#violated("the restored log ends before what was committed")
  }

  #violated(message: string, more?: object): never {
    const { offset, snapshotIndex, lastIndex, lastTerm, commit, delivered, durable } = this
    throw new InvariantViolation(message, {
      offset,
      snapshotIndex,
      lastIndex,
      lastTerm,
      commit,
      delivered,
      durable,
      ...more,
    })
  }
}

const nothing: ReadonlyArray<Entry> = []

/** What an entry takes in memory besides its data. */
const entryMemory_bytes = 200
