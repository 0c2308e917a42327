import type { Random } from "../../core/random.ts"
import type { LogStorage, PersistentState, Save } from "../../raft/index.ts"
import type { EventQueue, ScheduledEvent } from "../time/event-queue.ts"

export interface DiskConditions {
  /** The shortest time that one fsync takes. Each takes from this to `fsync_ms_max`, both included. */
  readonly fsync_ms_min: number
  readonly fsync_ms_max: number
  /** Probability that a crash keeps a prefix of the writes that were not yet durable, rather than none of them. */
  readonly torn: number
}

/** A solid-state disk in good health. */
export const goodDisk: DiskConditions = { fsync_ms_min: 1, fsync_ms_max: 3, torn: 0 }

interface Pending<Stored> {
  readonly record: Stored
  readonly durable: () => void
}

/**
 * A disk that takes records at once and makes them durable by fsync, which takes time. One fsync runs at a time and
 * covers what was written before it began; what is written meanwhile waits for the next. A crash loses what is not
 * durable. Each record is all or nothing. The medium is what survives: it is given each record at the moment it becomes
 * durable, in order.
 */
export class Disk<Stored> {
  conditions: DiskConditions
  readonly counts = { writes: 0, fsyncs: 0, lost: 0 }
  readonly #queue: EventQueue
  readonly #random: Random
  readonly #medium: (record: Stored) => void
  #syncing: Pending<Stored>[] = []
  #waiting: Pending<Stored>[] = []
  #fsync: ScheduledEvent | undefined

  constructor(
    queue: EventQueue,
    random: Random,
    medium: (record: Stored) => void,
    conditions: Partial<DiskConditions> = {},
  ) {
    this.#queue = queue
    this.#random = random
    this.#medium = medium
    this.conditions = { ...goodDisk, ...conditions }
  }

  /** The number of records that are not durable yet. */
  get unsynced(): number {
    return this.#syncing.length + this.#waiting.length
  }

  /** Writes a record, and calls `durable` once it is durable. It is never called if a crash comes first. */
  write(record: Stored, durable: () => void): void {
    this.counts.writes++
    this.#waiting.push({ record, durable })
    if (this.#fsync === undefined) this.#startFsync()
  }

  /**
   * Simulates a crash: what is not durable is lost. In a torn write, a prefix of it survives, but no callback is
   * called.
   */
  crash(): void {
    const unsynced = [...this.#syncing, ...this.#waiting]
    this.#syncing = []
    this.#waiting = []
    if (this.#fsync !== undefined) this.#queue.cancel(this.#fsync)
    this.#fsync = undefined
    const kept =
      unsynced.length > 0 && this.#random.chance(this.conditions.torn) ? this.#random.int(unsynced.length + 1) : 0
    for (const { record } of unsynced.slice(0, kept)) this.#medium(record)
    this.counts.lost += unsynced.length - kept
  }

  #startFsync(): void {
    const { fsync_ms_min, fsync_ms_max } = this.conditions
    this.#syncing = this.#waiting
    this.#waiting = []
    this.#fsync = this.#queue.after(this.#random.range(fsync_ms_min, fsync_ms_max), () => this.#endFsync())
  }

  #endFsync(): void {
    const fsync = this.#fsync
    const done = this.#syncing
    this.#syncing = []
    this.counts.fsyncs++
    for (const { record } of done) this.#medium(record)
    for (const { durable } of done) {
      // A callback may write more, which waits for the next fsync, or crash, which cancels the other callbacks.
      durable()
      if (this.#fsync !== fsync) return
    }
    this.#fsync = undefined
    if (this.#waiting.length > 0) this.#startFsync()
  }
}

/**
 * A simulated disk under a log storage: saves reach the storage when they are durable, and the storage is what a crash
 * leaves.
 */
export class RaftDisk<Storage extends LogStorage = LogStorage> {
  readonly disk: Disk<Save | undefined>
  /** The medium. Replace it after a crash to simulate its loss. */
  storage: Storage

  constructor(queue: EventQueue, random: Random, storage: Storage, conditions: Partial<DiskConditions> = {}) {
    this.storage = storage
    this.disk = new Disk<Save | undefined>(queue, random, (save) => save && this.storage.save(save), conditions)
  }

  save(save: Save, durable: () => void): void {
    this.disk.write(save, durable)
  }

  /** Calls back after all earlier saves are durable; never, if a crash comes first. */
  barrier(done: () => void): void {
    this.disk.write(undefined, done)
  }

  crash(): void {
    this.disk.crash()
  }

  /** What a process finds when it starts. */
  load(): PersistentState {
    return this.storage.load()
  }
}
