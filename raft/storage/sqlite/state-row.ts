import { xxh32 } from "../../codec/checksum.ts"
import { type HardState, type Index, initialHardState } from "../../types.ts"
import type { Extent } from "../log-storage.ts"
import type { Database } from "./database.ts"

/** The row of raft_state: persistent state except entries and snapshot. */
export interface StateRow {
  /** The number of transactions that `saveAll` has committed. */
  readonly saves: number
  readonly hardState: HardState
  readonly extent: Extent
  /** The last entry that is applied in the application's own tables. See `ApplicationWrites.applied`. */
  readonly applied: Index
}

const initialStateRow: StateRow = {
  saves: 0,
  hardState: initialHardState,
  extent: { firstIndex: 1, lastIndex: 0, snapshotIndex: 0 },
  applied: 0,
}

type Columns = [
  saves: number,
  term: number,
  vote: number,
  commit: number,
  firstIndex: number,
  lastIndex: number,
  snapshotIndex: number,
  applied: number,
]

/** Converts a vote to the negative number that stands for it while the member is recovering, and back. */
const flipVote = (vote: number): number => -1 - vote

const columnsOf = ({ saves, hardState, extent, applied }: StateRow): Columns => [
  saves,
  hardState.term,
  hardState.recovering ? flipVote(hardState.vote) : hardState.vote,
  hardState.commit,
  extent.firstIndex,
  extent.lastIndex,
  extent.snapshotIndex,
  applied,
]

function checksumOf(columns: Columns): number {
  const bytes = new TextEncoder().encode(columns.join(" "))
  return xxh32(bytes, 0, bytes.length)
}

/** Reads the row; the initial one if there is none. */
export function readState(database: Database): StateRow | "damaged" {
  const row = database.prepare("SELECT * FROM raft_state").raw().get()
  if (row === undefined) return initialStateRow
  if (!isRow(row)) return "damaged"
  const [, saves, term, vote, commit, firstIndex, lastIndex, snapshotIndex, applied, checksum] = row
  const extent = { firstIndex, lastIndex, snapshotIndex }
  const hardState: HardState =
    vote < 0 ? { term, vote: flipVote(vote), commit, recovering: true } : { term, vote, commit }
  const state = { saves, hardState, extent, applied }
  return checksumOf(columnsOf(state)) === checksum ? state : "damaged"
}

const isRow = (row: unknown): row is [id: number, ...columns: Columns, checksum: number] =>
  Array.isArray(row) && row.length === 10 && row.every((value) => typeof value === "number")

/** Prepares a function that replaces the row. It returns false if another process has changed it. */
export function stateWriter(database: Database): (after: StateRow) => boolean {
  const insert = database.prepare<[...Columns, number]>("INSERT INTO raft_state VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
  const update = database.prepare<[...Columns, number, number]>(
    `UPDATE raft_state SET saves = ?, term = ?, vote = ?, commit_index = ?, first_index = ?, last_index = ?,
       snapshot_index = ?, applied_index = ?, checksum = ? WHERE saves = ?`,
  )
  return (after) => {
    const columns = columnsOf(after)
    const checksum = checksumOf(columns)
    const before = after.saves - 1
    return (before === 0 ? insert.run(...columns, checksum) : update.run(...columns, checksum, before)).changes === 1
  }
}
