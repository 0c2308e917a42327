// How ORMs ask for the columns of a table before they change it.

import { databaseOf, isMariaDb, primaryKey, type Relation, type SqlSession, type Table } from "./catalog.ts"
import { readTable } from "./select.ts"
import type { Tokens } from "./tokens.ts"
import { integerRange } from "./values.ts"

/** `primary`: the word for a column of the primary key. */
function described(table: Table | undefined, session: SqlSession, key: string, primary: string): Relation {
  const rows = (table?.columns ?? []).map((column) => {
    const { name, declared = column.type, default: usual = "null" } = column
    // MariaDB gives an integer the width of its longest value.
    const width = Math.max(...integerRange(column).map((limit) => String(limit).length))
    const type = isMariaDb(session) ? declared.replace(/^(\w*int)(eger)?\b(?!\()/, `$1(${width})`) : declared
    const isUnique = key === "Key" && table?.keys.some(({ columns }) => columns.join() === name)
    const isIndexed =
      table?.indexed?.includes(name) || (key === "Key" && table?.references?.some((one) => one.columns[0] === name))
    const kind = table && primaryKey(table)?.includes(name) ? primary : isUnique ? "UNI" : isIndexed ? "MUL" : ""
    const shown = /^null$/i.test(usual) ? null : key === "Key" ? usual.replace(/^'(.*)'$/s, "$1") : usual
    return [
      name,
      type,
      column.isRequired ? "NO" : "YES",
      kind,
      shown,
      column.serial === undefined ? "" : "auto_increment",
    ]
  })
  const columns = ["Field", "Type", "Null", key, "Default", "Extra"].map((name) => ({ name, type: "text" as const }))
  return { tag: `SELECT ${rows.length}`, columns, rows }
}

/** MySQL's `SHOW COLUMNS FROM table`. */
export const showColumns = (tokens: Tokens, session: SqlSession): Relation =>
  described(readTable(tokens, session), session, "Key", "PRI")

/** Sequelize's query of PostgreSQL's catalog, which is known by its first words. */
export function catalogColumns(tokens: Tokens, session: SqlSession): Relation {
  tokens.skipTo("where c . table_name =")
  tokens.expect("where c . table_name =")
  const wanted = tokens.name()
  tokens.skipTo()
  const table = databaseOf(session).tables.find(({ name }) => name === wanted)
  return described(table, session, "Constraint", "PRIMARY KEY")
}
