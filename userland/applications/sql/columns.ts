// How ORMs ask for the columns of a table before they change it.
import { databaseOf, type Relation, type SqlSession, type Table, type TableColumn } from "./catalog.ts"
import { readTable } from "./select.ts"
import type { Tokens } from "./tokens.ts"

const isPrimary = ({ keys }: Table, { name }: TableColumn): boolean =>
  keys.some((key) => key.name.endsWith("_pkey") && key.columns.includes(name))

/** `primary`: the word for a column of the primary key. */
function described(table: Table | undefined, key: string, primary: string): Relation {
  const rows = (table?.columns ?? []).map((one) => [
    ...[one.name, one.type, one.isRequired ? "NO" : "YES", table && isPrimary(table, one) ? primary : ""],
    ...[one.default ?? null, one.serial === undefined ? "" : "auto_increment"],
  ])
  const columns = ["Field", "Type", "Null", key, "Default", "Extra"].map((name) => ({ name, type: "text" as const }))
  return { tag: `SELECT ${rows.length}`, columns, rows }
}

/** MySQL's `SHOW COLUMNS FROM table`. */
export const showColumns = (tokens: Tokens, session: SqlSession): Relation =>
  described(readTable(tokens, session), "Key", "PRI")

/** Sequelize's query of PostgreSQL's catalog, which is known by its first words. */
export function catalogColumns(tokens: Tokens, session: SqlSession): Relation {
  tokens.skipTo("where c . table_name =")
  tokens.expect("where c . table_name =")
  const wanted = tokens.name()
  tokens.skipTo()
  const table = databaseOf(session).tables.find(({ name }) => name === wanted)
  return described(table, "Constraint", "PRIMARY KEY")
}
