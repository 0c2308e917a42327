import { type ForeignKey, indexOf, type Row, SqlError, type SqlSession, spend, type Table } from "./catalog.ts"
import { asSuccessor, idOf, lock, rowLocker } from "./isolation.ts"

/** Undefined: a column is null, and so refers to nothing. MySQL's usual collations ignore case. */
function keyIn({ dialect }: SqlSession, table: Table, columns: ReadonlyArray<string>, row: Row): string | undefined {
  const values = columns.map((column) => row[indexOf(table, column)])
  if (values.includes(null)) return undefined
  return dialect === "mysql" ? values.join("\0").toLowerCase() : values.join("\0")
}

const targetsOf = (parent: Table, { targets }: ForeignKey): ReadonlyArray<string> =>
  targets.length > 0 ? targets : (parent.keys.find(({ name }) => name.endsWith("_pkey"))?.columns ?? [])

/**
 * The rows that tables have once `table` has `rows`, with what cascades from that. `changed`: those that were inserted or updated; none for a
 * deletion. Errors: SqlError, if a row would refer to one that is not there.
 */
export function withReferences(
  session: SqlSession,
  table: Table,
  rows: ReadonlyArray<Row>,
  changed: ReadonlyArray<Row>,
): ReadonlyMap<Table, ReadonlyArray<Row>> {
  const next = new Map([[table, rows]])
  const tables = session.catalog.databases.find((database) => database.tables.includes(table))?.tables
  if (tables === undefined || session.connection.skipsForeignKeys) return next
  const isStrict = !session.connection.toleratesOrphans
  const keyOf = keyIn.bind(undefined, session)
  const rowsOf = (source: Table): ReadonlyArray<Row> => next.get(source) ?? source.rows
  const keysIn = (parent: Table, key: ForeignKey, all: ReadonlyArray<Row>): ReadonlySet<string | undefined> => {
    spend(session, all.length)
    return new Set([undefined, ...all.map((row) => keyOf(parent, targetsOf(parent, key), row))])
  }
  // Whoever refers to a key shares its lock, and whoever removes the key needs it alone.
  const lockName = (parent: Table, key: ForeignKey, value = ""): string =>
    `${idOf(session, parent)}\0reference ${targetsOf(parent, key)} ${value}`

  for (const key of changed.length > 0 && isStrict ? (table.references ?? []) : []) {
    const parent = tables.find(({ name }) => name === key.table)
    if (parent === undefined) continue
    const known = keysIn(parent, key, rowsOf(parent))
    for (const value of changed.flatMap((row) => keyOf(table, key.columns, row) ?? [])) {
      if (!known.has(value)) throw new SqlError("noParent", key.name)
      lock(session, lockName(parent, key, value), "shared")
    }
  }

  const parents = rows.length - changed.length < table.rows.length ? [table] : []
  for (const parent of parents)
    for (const child of tables)
      for (const key of child.references?.filter((reference) => reference.table === parent.name) ?? []) {
        const [before, after] = [keysIn(parent, key, parent.rows), keysIn(parent, key, rowsOf(parent))]
        const isOrphan = (row: Row): boolean => {
          const value = keyOf(child, key.columns, row)
          return before.has(value) && !after.has(value)
        }
        for (const value of before) if (!after.has(value)) lock(session, lockName(parent, key, value), "exclusive")
        if (!rowsOf(child).some(isOrphan)) continue
        rowsOf(child).filter(isOrphan).forEach(rowLocker(session, child))

        const action = changed.length > 0 ? key.onUpdate : key.onDelete
        if (action === undefined && isStrict) throw new SqlError("hasChild", key.name)
        if (action === undefined) continue
        const places = key.columns.map((column) => indexOf(child, column))
        const targets = targetsOf(parent, key)
        // An update leaves rows in their places.
        const successors = new Map(parent.rows.map((row, at) => [keyOf(parent, targets, row), rowsOf(parent)[at]]))
        const mended = (row: Row): ReadonlyArray<Row> => {
          if (action === "cascade" && changed.length === 0) return []
          const successor = action === "cascade" ? successors.get(keyOf(child, key.columns, row)) : undefined
          const valueAt = (at: number) => successor?.[indexOf(parent, targets[places.indexOf(at)] ?? "")] ?? null
          return [
            asSuccessor(
              session,
              row,
              row.map((value, at) => (places.includes(at) ? valueAt(at) : value)),
            ),
          ]
        }
        next.set(
          child,
          rowsOf(child).flatMap((row) => (isOrphan(row) ? mended(row) : [row])),
        )
        parents.push(child)
      }
  return next
}
