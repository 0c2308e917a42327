// What Sequelize asks of a server before it uses a table.
import { databaseOf, type Relation, type SqlSession } from "./catalog.ts"
import { readTable } from "./select.ts"
import type { Tokens } from "./tokens.ts"

/** MySQL's `SHOW INDEX FROM table`. */
export function showIndex(tokens: Tokens, session: SqlSession): Relation {
  const table = readTable(tokens, session)
  if (tokens.take("from")) tokens.name()
  const names = ["Table", "Non_unique", "Key_name", "Seq_in_index", "Column_name"]
  return {
    tag: "SHOW",
    columns: names.map((name) => ({ name, type: /^(Non|Seq)/.test(name) ? "int4" : "text" })),
    rows: table.keys.flatMap(({ name, columns }) =>
      columns.map((column, at) => [table.name, 0, name.endsWith("_pkey") ? "PRIMARY" : name, at + 1, column]),
    ),
  }
}

/** Its query of PostgreSQL's catalog for the indexes of a table, which is known by its first words. */
export function catalogIndexes(tokens: Tokens, session: SqlSession): Relation {
  tokens.skipTo("t . relname =")
  tokens.expect("t . relname =")
  const wanted = tokens.name()
  tokens.skipTo()
  const table = databaseOf(session).tables.find(({ name }) => name === wanted)
  const rows = (table?.keys ?? []).map(({ name, columns }) => {
    const places = columns.map((column) => (table?.columns.findIndex((one) => one.name === column) ?? 0) + 1)
    const definition = `CREATE UNIQUE INDEX ${name} ON public.${wanted} USING btree (${columns.join(", ")})`
    return [name, name.endsWith("_pkey"), true, places.join(" "), `{${places}}`, `{${columns}}`, definition]
  })
  const names = ["name", "primary", "unique", "indkey", "column_indexes", "column_names", "definition"]
  return {
    tag: `SELECT ${rows.length}`,
    columns: names.map((name) => ({ name, type: /^(primary|unique)$/.test(name) ? "bool" : "text" })),
    rows,
  }
}

/** Its query for the types of ranges, enumerations and extensions. The simulated server has none. */
export function catalogTypes(tokens: Tokens): Relation {
  tokens.skipTo()
  return { tag: "SELECT 0", columns: [{ name: "typname", type: "text" }], rows: [] }
}
