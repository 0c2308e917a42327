// Read committed, as in PostgreSQL. A statement that meets a lock is dropped, and executed again when the lock is free.
import { type LockMode, type Row, SqlError, type SqlSession, type Table } from "./catalog.ts"
import { rowId, tableId, tablesOf } from "./changes.ts"

/** The default of innodb_lock_wait_timeout. */
const mysqlTimeout_ms = 50_000

export function idOf({ catalog, database }: SqlSession, table: Table): string {
  return tableId(catalog.databases.find(({ tables }) => tables.includes(table))?.name ?? database, table.name)
}

/** With the span "instant", it only waits until the lock is free. Errors: LockWait, SqlError. */
export function lock(
  { locks, dialect }: SqlSession,
  name: string,
  mode: LockMode,
  span: "transaction" | "instant" = "transaction",
): void {
  const timeout_ms = dialect === "mysql" ? mysqlTimeout_ms : Number.POSITIVE_INFINITY
  if (locks?.take(name, span, timeout_ms, mode) === false) throw new SqlError("lockTimeout")
}

/** Returns a function that locks a row, and returns false if it skips it. `option`: "nowait" or "skip locked". */
export function rowLocker(session: SqlSession, table: Table, option?: string): (row: Row) => boolean {
  const id = idOf(session, table)
  const change = session.connection.transaction?.changes.get(id)
  const own = new Set(change?.kind === "rows" ? change.added : [])
  lock(session, id, "shared")

  return (row) => {
    if (session.locks === undefined || own.has(row)) return true
    const name = `${id}\0row ${rowId(row)}`
    if (session.locks.take(name, "transaction", 0)) return true

    if (option === "nowait") throw new SqlError("locked", table.name)
    if (option === undefined) lock(session, name, "exclusive")
    return option === undefined
  }
}

/** Notes that `next` is a new version of `row`, and returns it. */
export function asSuccessor({ connection }: SqlSession, row: Row, next: Row): Row {
  const origins = connection.transaction?.origins
  origins?.set(next, origins.get(row) ?? rowId(row))
  return next
}

/** What others have committed to a table while the statement waited. Nothing, if its old rows no longer fit it. */
function missedChanges(session: SqlSession, table: Table) {
  const changes = session.locks?.snapshot?.commits.flatMap((commit) => commit.get(idOf(session, table)) ?? []) ?? []
  return changes.every((change) => change.kind === "rows") ? changes : []
}

/** The table as it was when the statement began. Undefined: it has been created since. */
export function tableAtStart(session: SqlSession, table: Table): Table | undefined {
  const snapshot = session.locks?.snapshot
  return snapshot ? tablesOf(snapshot.catalog).get(idOf(session, table)) : table
}

/** A statement reads the rows from its start, however long it has waited. */
export const visibleRows = (session: SqlSession, table: Table): ReadonlyArray<Row> =>
  missedChanges(session, table).length > 0 ? (tableAtStart(session, table)?.rows ?? []) : table.rows

/** The present version of a visible row. Undefined: it has been deleted. */
export function latestVersion(session: SqlSession, table: Table, row: Row): Row | undefined {
  let latest = row
  for (const { successors } of missedChanges(session, table)) {
    const [next = latest] = successors.get(rowId(latest)) ?? []
    if (next === null) return undefined
    latest = next
  }
  return latest
}

/** The rows for an UPDATE or DELETE: those that met its condition at its start, and still do. */
export function targetRows(
  session: SqlSession,
  table: Table,
  isWanted: (group: ReadonlyArray<Row>) => boolean,
): ReadonlySet<Row> {
  const visible = visibleRows(session, table)
  let targets = visible.filter((row) => isWanted([row]))
  if (visible !== table.rows) {
    const ids = new Set(targets.map((row) => rowId(latestVersion(session, table, row) ?? [])))
    targets = table.rows.filter((row) => ids.has(rowId(row)) && isWanted([row]))
  }
  return new Set(targets)
}
