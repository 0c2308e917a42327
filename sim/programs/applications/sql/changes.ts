// The data file has only committed rows. A transaction keeps its changes apart, and each statement works on a copy with both.
import type { Catalog, Changes, Row, SqlSession, Table, TableChange } from "./catalog.ts"
import { primaryKey } from "./catalog.ts"
import { compare } from "./values.ts"

/** Rows have no IDs. Equal rows need none, because no condition can tell them apart. */
export const rowId = (row: Row): string => JSON.stringify(row)

export const tableId = (database: string, name: string): string => `${database}\0${name}`

export const tablesOf = ({ databases }: Catalog): ReadonlyMap<string, Table> =>
  new Map(databases.flatMap(({ name, tables }) => tables.map((table) => [tableId(name, table.name), table])))

const copyOf = (table: Table): Table => ({
  ...table,
  columns: table.columns.map((column) => ({ ...column })),
  keys: [...table.keys],
})

/** A copy for a statement to change. It shares only the rows, which never change. */
export const draftOf = (catalog: Catalog): Catalog => ({
  ...catalog,
  databases: catalog.databases.map(({ name, tables }) => ({ name, tables: tables.map(copyOf) })),
})

/** Without ORDER BY, InnoDB returns rows by their primary key. */
export function inKeyOrder(table: Table, rows: ReadonlyArray<Row>, session: SqlSession): ReadonlyArray<Row> {
  const at = table.columns.findIndex(({ name }) => name === primaryKey(table)?.[0])
  const type = table.columns[at]?.type
  return type ? rows.toSorted((a, b) => compare(a[at] ?? null, b[at] ?? null, type, session)) : rows
}

/** A long script would otherwise merge and sort every table that it has filled, for each statement. */
const merged = new WeakMap<TableChange, { readonly base: Table["rows"]; readonly rows: Table["rows"] }>()

function withRows(table: Table, change: TableChange & { kind: "rows" }, session: SqlSession): Table {
  const known = merged.get(change)
  if (known?.base === table.rows) return { ...table, rows: known.rows }

  const isMysql = session.dialect === "mysql"
  const appended = new Set(change.added)
  const seen = new Map<string, number>()
  const kept = table.rows.flatMap((row) => {
    const id = change.successors.size > 0 ? rowId(row) : ""
    const count = seen.get(id) ?? 0
    const successor = change.successors.get(id)?.[count]
    if (successor === undefined) return [row]

    // MySQL updates a row in its place, and PostgreSQL appends the new version.
    seen.set(id, count + 1)
    return isMysql && successor && appended.delete(successor) ? [successor] : []
  })

  const all = [...kept, ...appended]
  const rows = isMysql ? inKeyOrder(table, all, session) : all
  merged.set(change, { base: table.rows, rows })
  return { ...table, rows }
}

/** The session's catalog with these changes. It shares the other tables. */
export function withChanges(session: SqlSession, changes: Changes): Catalog {
  const databases = session.catalog.databases.map((database) => {
    const prefix = tableId(database.name, "")
    const tables = new Map(database.tables.map((table) => [table.name, table]))
    for (const [id, change] of changes) {
      if (!id.startsWith(prefix)) continue
      const name = id.slice(prefix.length)
      const old = tables.get(name)
      const table = change.kind === "table" ? change.table : old && withRows(old, change, session)
      if (table) tables.set(name, table)
      else tables.delete(name)
    }
    return { name: database.name, tables: [...tables.values()] }
  })
  return { ...session.catalog, databases }
}

/** `origins`: for each updated row, the ID that it had before the transaction. */
export function rowChange(committed: Table, { rows }: Table, origins: WeakMap<Row, string>): TableChange {
  const [before, after] = [new Set(committed.rows), new Set(rows)]
  const added = rows.filter((row) => !before.has(row))

  const successors = new Map<string, Array<Row | null>>()
  for (const id of committed.rows.filter((row) => !after.has(row)).map(rowId))
    successors.set(id, [...(successors.get(id) ?? []), null])
  for (const row of added) {
    const places = successors.get(origins.get(row) ?? "")
    if (places?.includes(null)) places[places.indexOf(null)] = row
  }
  return { kind: "rows", added, successors }
}
