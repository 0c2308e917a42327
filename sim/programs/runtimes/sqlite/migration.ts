import type { Catalog, Table, Value } from "../../applications/sql/catalog.ts"

/** Releases before 0.4.0 kept a database as the JSON of a simulated server's catalog. */
export const isCatalogFile = (text: string): boolean => text.startsWith('{"format":1,')

const quoted = (...names: ReadonlyArray<string>): string =>
  names.map((name) => `"${name.replaceAll('"', '""')}"`).join()
const literal = (value: Value): string =>
  typeof value === "string" ? `'${value.replaceAll("'", "''")}'` : String(value)

function tableScript({ name, columns, keys, references = [], rows }: Table): string {
  const definitions = [
    ...columns.map((column) => {
      const type = column.type.replace(/^int\d/, "integer").replace("float8", "real")
      const usual = column.default
        ?.replace(/^now \( \)$/, "current_timestamp")
        .replace(/^curdate \( \)$/, "current_date")
      return `${quoted(column.name)} ${type}${column.isRequired ? " not null" : ""}${usual ? ` default (${usual})` : ""}`
    }),
    ...keys.map((key) => `${key.name.endsWith("_pkey") ? "primary key" : "unique"} (${quoted(...key.columns)})`),
    ...references.map(({ columns, table, targets, onDelete = "no action", onUpdate = "no action" }) => {
      const target = `${quoted(table)}${targets.length > 0 ? ` (${quoted(...targets)})` : ""}`
      return `foreign key (${quoted(...columns)}) references ${target} on delete ${onDelete} on update ${onUpdate}`
    }),
  ]
  const inserts = rows.map((row) => `insert into ${quoted(name)} values (${row.map(literal)});`)
  return `create table ${quoted(name)} (${definitions}); ${inserts.join("")}`
}

/** The statements that make the same tables in SQLite. */
export function migrationScript(text: string): string {
  const { databases }: Catalog = JSON.parse(text)
  return `begin; ${databases.flatMap(({ tables }) => tables.map(tableScript)).join("")} commit`
}
