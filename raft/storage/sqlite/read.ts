import type { Entry } from "../../types.ts"
import type { Extent, PersistentState } from "../log-storage.ts"
import type { Database } from "./database.ts"
import { entriesOf } from "./log-rows.ts"
import type { Sealing } from "./sealing.ts"
import { readSnapshot } from "./snapshot-rows.ts"
import type { StateRow } from "./state-row.ts"

/** A description of damaged data. */
export interface Damage {
  readonly damage: string
}

/** Reads the snapshot and the log, and checks them against their checksums and the state row. */
export function readStored(
  database: Database,
  state: StateRow,
  sealing: Sealing | undefined,
): PersistentState | Damage {
  const { hardState, extent } = state
  const snapshot = readSnapshot(database, sealing)
  if (typeof snapshot === "string") return { damage: snapshot }
  const snapshotIndex = snapshot?.index ?? 0
  if (snapshotIndex !== extent.snapshotIndex) {
    return { damage: `its snapshot is of index ${snapshotIndex} in place of ${extent.snapshotIndex}` }
  }
  const entries = readEntries(database, extent, sealing)
  if ("damage" in entries) return entries
  return { hardState, ...(snapshot && { snapshot }), entries }
}

function readEntries(
  database: Database,
  { firstIndex, lastIndex }: Extent,
  sealing: Sealing | undefined,
): Entry[] | Damage {
  const entries: Entry[] = []
  let expected = firstIndex
  const rows = database.prepare<[number]>(
    "SELECT first_index, last_index, entries FROM raft_log WHERE last_index >= ? ORDER BY first_index",
  )
  for (const row of rows.raw().iterate(firstIndex)) {
    const [first, last, stored]: unknown[] = Array.isArray(row) ? row : []
    const found = entriesOf(stored, sealing)
    if (typeof found === "string") return { damage: `entries ${first} to ${last} of its log are ${found}` }
    if (found[0]?.index !== first || found.at(-1)?.index !== last)
      return {
        damage: `entries ${first} to ${last} of its log are entries ${found[0]?.index} to ${found.at(-1)?.index}`,
      }
    for (const entry of found) {
      // This entry is compacted, but shares its row with entries that are not.
      if (entry.index < firstIndex) continue
      if (entry.index !== expected)
        return { damage: `its log has entry ${entry.index} where entry ${expected} must be` }
      entries.push(entry)
      expected++
    }
  }
  return expected === lastIndex + 1
    ? entries
    : { damage: `its log ends before entry ${expected}, not after ${lastIndex}` }
}
