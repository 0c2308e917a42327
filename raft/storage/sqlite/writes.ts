import type { Entry, Save } from "../../types.ts"
import type { Database } from "./database.ts"
import { logRowsOf } from "./log-rows.ts"
import type { Sealing } from "./sealing.ts"
import type { SnapshotRows } from "./snapshot-rows.ts"
import { type StateRow, stateWriter } from "./state-row.ts"

/** Another process has written to the tables: it runs the same member. */
export class ForeignWriteError extends Error {
  override readonly name = "NotOurs"
}

export type Transaction = (
  saves: ReadonlyArray<Save>,
  after: StateRow,
  writeApplication: (() => void) | undefined,
) => void

/** How many bytes of compacted rows each save may delete, or more if it wrote more. This takes a few milliseconds. */
const dropped_bytes = 4 * 1024 * 1024

/** Prepares the transaction of saveAll(): the saves, the state row after them, and the application's writes. */
export function transactionOn(database: Database, sealing: Sealing | undefined, snapshots: SnapshotRows): Transaction {
  const log = logRowsOf(database, sealing)
  const writeState = stateWriter(database)

  function write({ snapshot, truncateFrom }: Save): void {
    if (snapshot !== undefined) snapshots.replace(snapshot)
    if (truncateFrom !== undefined) log.truncate(truncateFrom)
  }

  /** Writes several saves, and appends their entries together where possible. Returns the bytes added to the log. */
  function writeAll(saves: ReadonlyArray<Save>): number {
    let entries: ReadonlyArray<Entry> = []
    let bytes = 0
    for (const save of saves) {
      if (entries.length > 0 && (save.compactTo !== undefined || save.truncateFrom !== undefined)) {
        bytes += log.append(entries)
        entries = []
      }
      write(save)
      entries = entries.length === 0 ? save.entries : [...entries, ...save.entries]
    }
    return bytes + log.append(entries)
  }

  const transaction = database.transaction<Parameters<Transaction>, void>((saves, after, writeApplication) => {
    if (!writeState(after)) throw new ForeignWriteError("another process has written to raft_state")
    const written = writeAll(saves)
    // Delete at least as much as was written, so that one compaction is finished before the next.
    log.dropBefore(after.extent.firstIndex, Math.max(written, dropped_bytes))
    writeApplication?.()
  })
  return transaction.immediate
}
