import { rm } from "node:fs/promises"
import { decodeChangeSet } from "../../../core/store/change.ts"
import { SnapshotReader } from "../../../core/store/snapshot.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { Index, PersistentState, Save } from "../../../raft/index.ts"
import { type Sealing, SqliteLogStorage } from "../../../raft/storage/sqlite.ts"
import { ClusterRows, type RowChange } from "./cluster-rows.ts"
import { claimFor, prepareTables } from "./schema.ts"
import { Vacuum } from "./vacuum.ts"

export type { Sealing } from "../../../raft/storage/sqlite.ts"

export interface ManagerStorageOptions {
  /** How long to block while another process writes to the database. Default: 100. */
  readonly timeout_ms?: number
  /** Encrypts log and snapshot; the rows then have only the columns of schema.ts. */
  readonly sealing?: Sealing | undefined
}

const cache_KiB = 2_000

/** The number of a snapshot's portions whose rows are written in one transaction. */
const portionsPerWrite = 4

/** Changes of entries that are written together, in one transaction. */
interface Batch {
  /** The index of the batch's last entry. */
  index: Index
  /** The latest change of each object. */
  readonly rows: Map<string, RowChange>
}

/** A batch takes no further entries once it has this many rows. */
const rowsPerBatch = 250

/**
 * A manager's SQLite database: Raft's state, log and snapshot, and the cluster's objects as tables. Changes that are
 * noted are written in the transaction of the next save, so they need no flush of their own. After a crash the tables
 * may be behind the log, never ahead of it, and are updated from it. After another manager's snapshot, renew() replaces
 * them in portions. A save throws StorageError when the disk fails. The constructor and mend() may also throw SQLite's
 * own error.
 */
export class ManagerStorage {
  readonly #log: SqliteLogStorage
  readonly #rows: ClusterRows
  readonly #vacuum: Vacuum
  /**
   * Whether the database is a copy of the file that this manager used last. It may then have forgotten what it
   * acknowledged since.
   */
  readonly isCopy: boolean
  /** The changes that are applied and not written yet, oldest first. */
  #pending: Array<Batch> = []
  /** The index of the last entry in the rows and `#pending`. */
  #applied: Index
  /** A snapshot from another manager that is still replacing the rows. Changes applied in the meantime wait for it. */
  #renewal: { readonly reader: SnapshotReader; readonly index: Index } | undefined

  constructor(path: string, options: ManagerStorageOptions = {}) {
    this.#log = new SqliteLogStorage(path, options)
    try {
      this.isCopy = claimFor(drydockVersion, this.#log.database, path)
      const empty = prepareTables(this.#log.database)
      this.#rows = new ClusterRows(this.#log.database, { open: options.sealing === undefined })
      this.#applied = this.#log.applied
      // The process may have ended before all rows were replaced.
      if (empty || this.#log.applied < this.#log.snapshotIndex) this.#restoreRows()
      // The log and the objects are in memory already, so SQLite's cache only has to serve writes.
      this.#log.database.pragma(`cache_size = -${cache_KiB}`)
      this.#vacuum = new Vacuum(this.#log.database)
      this.#vacuum.runIfDue(Number.POSITIVE_INFINITY)
    } catch (error) {
      this.#log.close()
      throw error
    }
  }

  /** The persistent state that the manager starts with. */
  load(): PersistentState {
    return this.#log.load()
  }

  /** The index of the last entry whose changes are in the rows, durably. */
  get applied(): Index {
    return this.#log.applied
  }

  /**
   * Notes an applied entry (the manager's output `applied`). Entries that the rows had before a restart are ignored.
   */
  note(index: Index, changes: ReadonlyArray<RowChange>): void {
    if (index <= this.#applied) return
    this.#applied = index
    const last = this.#pending.at(-1)
    const batch: Batch = last && last.rows.size < rowsPerBatch ? last : { index, rows: new Map() }
    if (batch !== last) this.#pending.push(batch)
    batch.index = index
    for (const { table, id, after } of changes) batch.rows.set(`${table} ${id}`, { table, id, after })
  }

  /** Whether writeRows() has anything to do. */
  get hasRowsLeft(): boolean {
    return this.#renewal !== undefined || this.#pending.length > 0
  }

  /** Writes a part of a snapshot ahead of its save. Returns whether more is left. */
  prepare(data: Uint8Array): boolean {
    return this.#log.prepare(data)
  }

  /** Writes saves, in their order, and a batch of the applied changes: in one transaction with one flush. */
  save(saves: ReadonlyArray<Save>): void {
    const snapshot = saves.findLast((save) => save.snapshot !== undefined)?.snapshot
    // A snapshot beyond the last applied entry came from another manager: it replaces all rows.
    const received = snapshot !== undefined && snapshot.index > this.#applied ? snapshot : undefined
    const batch = received || this.#renewal ? undefined : this.#pending[0]
    if (batch === undefined) this.#log.saveAll(saves)
    else {
      this.#log.saveAll(saves, { applied: batch.index, write: () => this.#rows.write(batch.rows.values()) })
      this.#pending.shift()
    }
    this.#vacuum.runIfDue()
    if (received === undefined) return
    this.#renewal = { reader: new SnapshotReader(received.data), index: received.index }
    this.#applied = received.index
    this.#pending = []
  }

  /**
   * Writes a portion of the rows that replace those from before another manager's snapshot. Returns whether more is
   * left.
   */
  renew(): boolean {
    if (this.#renewal === undefined) return false
    const { reader: renewal, index } = this.#renewal
    const isFirst = renewal.isUnread
    const rows: RowChange[] = []
    let changes = renewal.read()
    for (let portions = 1; changes !== undefined; changes = renewal.read()) {
      for (const change of changes)
        if (change.op === "put") rows.push({ table: change.table, id: change.object.ID, after: change.object })
      if (++portions > portionsPerWrite) break
    }
    const isLast = changes === undefined
    this.#log.saveAll([], {
      applied: isLast ? index : this.#log.applied,
      write: () => {
        if (isFirst) this.#rows.clear()
        this.#rows.write(rows)
      },
    })
    if (!isLast) return true
    this.#renewal = undefined
    return false
  }

  /** Writes a portion of the rows without waiting for a save. Returns whether more is left. */
  writeRows(): boolean {
    if (this.#renewal) this.renew()
    else if (this.#pending.length > 0) this.save([])
    return this.hasRowsLeft
  }

  /** Writes all rows. Returns whether there were any. */
  settle(): boolean {
    if (this.#applied === this.#log.applied) return false
    while (this.writeRows());
    return true
  }

  /**
   * Corrects rows that differ from the manager's store, which must have applied the same entries. Returns those rows.
   */
  mend(store: ClusterStore): ReadonlyArray<RowChange> {
    this.settle()
    const differences = this.#rows.differences(store)
    if (differences.length > 0) {
      this.#log.saveAll([], { applied: this.#applied, write: () => this.#rows.write(differences) })
    }
    return differences
  }

  close(): void {
    this.#log.close()
  }

  /** Fills new tables from the snapshot and the log, up to the commit index. */
  #restoreRows(): void {
    const { snapshot, entries, hardState } = this.#log.load()
    const store = snapshot ? ClusterStore.decode(snapshot.data) : new ClusterStore()
    const applied = Math.max(hardState.commit, snapshot?.index ?? 0)
    if (applied === 0) return
    for (const { index, kind, data } of entries) {
      if (index <= (snapshot?.index ?? 0) || index > applied) continue
      if (kind === "command" && data.length > 0) store.apply(decodeChangeSet(data), index)
    }
    this.#log.saveAll([], { applied, write: () => this.#rows.replace(store) })
    this.#applied = applied
  }
}

/** Deletes the database at this path and the files beside it. No process may have it open. */
export async function removeManagerStorage(path: string): Promise<void> {
  for (const suffix of ["", "-wal", "-shm", "-mark", "-lock"]) await rm(`${path}${suffix}`, { force: true })
}
