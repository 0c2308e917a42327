import { decodeEntries, encodeEntries } from "../../codec/index.ts"
import type { Entry, Index } from "../../types.ts"
import type { Database } from "./database.ts"
import { openFrame, type Sealing, sealFrame } from "./sealing.ts"

/** A row whose entries cannot be read. */
export class DamagedRowError extends Error {
  override readonly name = "DamagedRow"
}

/** Changes to the rows of raft_log, within a transaction. */
export interface LogRows {
  /** Appends consecutive entries. Returns the bytes of their rows. */
  append(entries: ReadonlyArray<Entry>): number
  /** Deletes the entries from `from` on. */
  truncate(from: Index): void
  /**
   * Deletes rows that end before `first`, oldest first: about `bytes` of them, and at least one. The rest are ignored
   * by readers and left for the next call, because deleting a whole log at once would delay heartbeats.
   */
  dropBefore(first: Index, bytes: number): void
}

/**
 * The size limit of a row, unless it has a single entry. Rows are kept small because truncating within one rewrites it.
 */
const row_bytes_max = 256 * 1024

/** Most rows that are deleted at a time, however small they are. */
const dropped_max = 1_000

export function logRowsOf(database: Database, sealing: Sealing | undefined): LogRows {
  const insert = database.prepare<[Index, Index, Uint8Array]>("INSERT INTO raft_log VALUES (?, ?, ?)")
  const update = database.prepare<[Index, Uint8Array, Index]>(
    "UPDATE raft_log SET last_index = ?, entries = ? WHERE first_index = ?",
  )
  const dropFrom = database.prepare<[Index]>("DELETE FROM raft_log WHERE first_index >= ?")
  const outdated = database
    .prepare<[Index, Index, number]>(
      `SELECT first_index, length(entries) FROM raft_log WHERE first_index < ? AND last_index < ?
         ORDER BY first_index LIMIT ?`,
    )
    .raw()
  const dropTo = database.prepare<[Index]>("DELETE FROM raft_log WHERE first_index <= ?")
  const last = database.prepare("SELECT last_index, entries FROM raft_log ORDER BY first_index DESC LIMIT 1").raw()

  return {
    append(entries) {
      let bytes = 0
      for (const run of runsOf(entries)) {
        const first = run[0]?.index ?? 0
        const stored = sealFrame(encodeEntries(run), sealing)
        insert.run(first, first + run.length - 1, stored)
        bytes += stored.length
      }
      return bytes
    },
    truncate(from) {
      dropFrom.run(from)
      const row = last.get()
      const [lastIndex, stored]: unknown[] = Array.isArray(row) ? row : []
      if (typeof lastIndex !== "number" || lastIndex < from) return
      const entries = entriesOf(stored, sealing)
      if (typeof entries === "string") throw new DamagedRowError(`entries up to ${lastIndex} of its log are ${entries}`)
      const kept = entries.filter(({ index }) => index < from)
      update.run(from - 1, sealFrame(encodeEntries(kept), sealing), kept[0]?.index ?? 0)
    },
    dropBefore(first, bytes) {
      let [to, found] = [0, 0]
      for (const row of outdated.all(first, first, dropped_max)) {
        const [index, length]: unknown[] = Array.isArray(row) ? row : []
        found += Number(length)
        if (to > 0 && found > bytes) break
        to = Number(index)
      }
      if (to > 0) dropTo.run(to)
    },
  }
}

/** Decodes the entries of a row. Returns a description of the damage if they cannot be read. */
export function entriesOf(stored: unknown, sealing: Sealing | undefined): ReadonlyArray<Entry> | string {
  const frame = stored instanceof Uint8Array ? openFrame(stored, sealing) : undefined
  if (frame === undefined) return "no frame, or cannot be unsealed"
  const decoded = decodeEntries(frame)
  return decoded.ok ? decoded.value : decoded.error
}

function* runsOf(entries: ReadonlyArray<Entry>): Iterable<ReadonlyArray<Entry>> {
  let start = 0
  let bytes = 0
  for (const [i, { data }] of entries.entries()) {
    bytes += data.length
    if (bytes <= row_bytes_max || i === start) continue
    yield entries.slice(start, i)
    start = i
    bytes = data.length
  }
  if (start < entries.length) yield start === 0 ? entries : entries.slice(start)
}
