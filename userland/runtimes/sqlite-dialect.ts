// From SQLite's language to MySQL's.

import { bytesOf } from "../../core/files/bytes.ts"
import { SqlError, type Table } from "../applications/sql/catalog.ts"
import { fieldsOf } from "./npm/manifest.ts"

const parts =
  /--.*|\/\*[\s\S]*?\*\/|'(?:[^']|'')*'|"[^"]*"|`[^`]*`|\?\d*|[:@$]\w+|\blike\b|\binteger(?:\s+not null)?\s+primary\s+key(?: +autoincrement)?|\binsert\s+or\s+(?:ignore|replace)|\b(?:datetime|date)\('now'(?:, *'localtime')?\)/gi

/** A number is a real one, as drivers for JavaScript bind it, unless it comes as `{ whole }`. */
function literalOf(value: unknown): string {
  if (value === null || value === undefined) return "null"
  if (typeof value === "string") return `'${bytesOf(value).replace(/['\\]/g, "$&$&")}'`
  if (typeof value === "number") return ` ${/^-?\d+\.\d+$/.test(String(value)) ? value : value.toFixed(20)}`
  const whole = typeof value === "boolean" ? Number(value) : fieldsOf(value).whole
  if (!Number.isSafeInteger(whole)) throw new SqlError("unsupported", "BLOBs and numbers beyond 53 bits in SQLite")
  return ` ${whole}`
}

/** With the values of its parameters. `wanted`: how many it has; `missing`: a name without a value. */
export function translate(sql: string, values: unknown) {
  const given = fieldsOf(values)
  let wanted = 0
  let missing: string | undefined
  const text = sql.replace(parts, (part) => {
    if (/^(--|\/\*)/.test(part)) return " "
    if (part.startsWith("'")) return part.replaceAll("\\", "\\\\")
    if (/^["`]/.test(part)) return `\`${part.slice(1, -1)}\``
    if (/^\?\d/.test(part)) {
      wanted = Math.max(wanted, Number(part.slice(1)))
      return literalOf(given[Number(part.slice(1)) - 1])
    }
    if (/^[?:@$]/.test(part)) {
      if (part === "?" || Array.isArray(values)) return literalOf(given[wanted++])
      const name = [part, part.slice(1)].find((one) => Object.hasOwn(given, one))
      if (name === undefined) missing ??= part
      return literalOf(name && given[name])
    }
    if (/^date/i.test(part)) return /^datetime/i.test(part) ? "now()" : "curdate()"
    if (/^like/i.test(part)) return "ilike"
    if (/^insert/i.test(part)) return /ignore/i.test(part) ? "insert ignore" : "replace"
    return "integer primary key auto_increment"
  })
  return { text, wanted, missing }
}

const named = (tables: ReadonlyArray<Table>, name = ""): Table | undefined =>
  tables.find((one) => one.name.toLowerCase() === name.toLowerCase())

/** REPLACE, as an INSERT that overwrites every column. */
export function withoutReplace(statement: string, tables: ReadonlyArray<Table>): string {
  const [, rest, name] = /^\s*replace(\s+into\s+`?(\w+).*)/is.exec(statement) ?? []
  const columns = named(tables, name)?.columns.map((one) => `\`${one.name}\` = excluded.\`${one.name}\``)
  return rest ? `insert${rest} on duplicate key update ${columns}` : statement
}

/** What `sqlite_master` tells, without the statements. */
export const masterOf = (tables: ReadonlyArray<Table>): Table => ({
  name: "sqlite_master",
  keys: [],
  columns: ["type", "name", "tbl_name"].map((name) => ({ name, type: "text" })),
  rows: tables.map(({ name }) => ["table", name, name]),
})

/** The answer to `PRAGMA table_info`. Types are told by their affinity. */
export function tableInfo(tables: ReadonlyArray<Table>, name: string) {
  const { columns = [], keys = [] } = named(tables, name) ?? {}
  const primary = keys.find((key) => key.name.endsWith("_pkey"))?.columns ?? []
  return {
    columns: ["cid", "name", "type", "notnull", "dflt_value", "pk"],
    rows: columns.map((one, at) => [
      at,
      one.name,
      one.type.startsWith("int") ? "INTEGER" : one.type === "float8" ? "REAL" : one.type.toUpperCase(),
      Number(one.isRequired === true && !primary.includes(one.name)),
      one.default ?? null,
      primary.indexOf(one.name) + 1,
    ]),
  }
}
