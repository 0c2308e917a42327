import type { Applied } from "../../../core/store/change.ts"
import type { PersistentState, Save } from "../../../raft/index.ts"
import { missingSqlite } from "../../../raft/storage/sqlite/driver.ts"
import { StorageError } from "../../../raft/storage/sqlite.ts"
import { removeManagerStorage } from "../../manager/storage/manager-storage.ts"
import type { MemberStorage } from "../../node/platform.ts"
import { type DatabaseEvents, OpenDatabase } from "../storage/open-database.ts"
import { StorageThread } from "../storage/thread.ts"

export interface LiveMemberOptions extends DatabaseEvents {
  readonly path: string
  /** The program of the storage thread. */
  readonly program: URL
  /** The node's data key, asked for when the database is opened. */
  readonly dataKey: () => Uint8Array | undefined
  /** Called when the database is a copy of the one that was used last. */
  readonly copied: () => void
  /** Called when the database is closed or deleted, so that its failures no longer count. */
  readonly closed: () => void
  /** Called when the database cannot be opened, or an invariant is violated. The process must then exit. */
  readonly failed: (error: unknown) => void
}

/** The manager's database. A thread of its own does all the writing, and exists only while the database is open. */
export class LiveMemberStorage implements MemberStorage {
  readonly counts = { saves: 0, flushes: 0, failed: 0, flushing_ms: 0 }
  readonly #options: LiveMemberOptions
  #thread: StorageThread | undefined
  #database: OpenDatabase | undefined
  /** The queue in which the database is opened, closed and deleted. It resolves after the last queued operation. */
  #turns: Promise<void> = Promise.resolve()
  /** Aborts a load that is no longer wanted, so that the queue does not wait for it. */
  #loading: AbortController | undefined

  constructor(options: LiveMemberOptions) {
    this.#options = options
  }

  load(loaded: (stored: PersistentState) => void): void {
    void this.close()
    const key = this.#options.dataKey()
    const loading = new AbortController()
    this.#loading = loading
    const aborted = new Promise<void>((resolve) => loading.signal.addEventListener("abort", () => resolve()))
    this.#inTurn(async () => {
      if (!loading.signal.aborted) await Promise.race([this.#open(key, loaded), aborted])
    })
  }

  prepare(data: Uint8Array, done: () => void): void {
    this.#database?.prepare(data).then(done).catch(this.#options.failed)
  }

  save(save: Save, done: (durable: boolean) => void): void {
    this.counts.saves++
    this.#database?.saves.save(
      save,
      () => done(true),
      () => done(false),
    )
  }

  note(index: number, changes: ReadonlyArray<Applied>): void {
    this.#database?.note(index, changes)
  }

  wipe(): void {
    void this.close()
    this.#inTurn(() => removeManagerStorage(this.#options.path))
  }

  whenIdle(done: () => void): void {
    this.#turns.then(done).catch(this.#options.failed)
  }

  /** Closes the database. What is not durable may be lost, as in a crash. Resolves when the files are closed. */
  close(): Promise<void> {
    this.#loading?.abort()
    this.#database?.stop()
    this.#database = undefined
    const closed = this.#thread?.close()
    this.#thread = undefined
    this.#options.closed()
    this.#inTurn(async () => await closed)
    return this.#turns
  }

  #inTurn(act: () => Promise<void>): void {
    this.#turns = this.#turns.then(act).catch(this.#options.failed)
  }

  async #open(key: Uint8Array | undefined, loaded: (stored: PersistentState) => void): Promise<void> {
    const { path, program, failed, copied } = this.#options
    const missing = missingSqlite()
    if (missing) throw missing
    // Without a key, everything would be written unencrypted.
    if (!key) throw new StorageError("sealed", path, "the node's identity holds no key for it")

    const thread = new StorageThread(program, failed)
    this.#thread = thread
    const { stored, isCopy } = await thread.call("open", { path, key })
    if (this.#thread !== thread) return
    this.#database = new OpenDatabase(thread, { flushing: this.#flushing, refused: this.#refused })
    if (isCopy) copied()
    loaded(stored)
  }

  readonly #flushing = (flush: Promise<number>): void => {
    const { counts } = this
    counts.flushes++
    this.#options.flushing(flush)
    flush.then(
      (took_ms) => {
        counts.flushing_ms += took_ms
      },
      (error) => {
        counts.failed++
        this.#refused(error)
      },
    )
  }

  readonly #refused = (error: unknown): void => {
    if (error instanceof StorageError) this.#options.refused(error)
    else this.#options.failed(error)
  }
}
