// SQLite, as far as the simulated SQL servers have its language. A database file has their catalog, not SQLite's format.
import { type Catalog, isNumeric, SqlError, type SqlSession } from "../applications/sql/catalog.ts"
import { execute } from "../applications/sql/statements.ts"
import { splitStatements, Tokens } from "../applications/sql/tokens.ts"
import { bytesOf, textOf } from "../files/bytes.ts"
import type { Process } from "../kernel/process.ts"
import type { SystemCall } from "./file-calls.ts"
import { fieldsOf, parseJson, textAt } from "./npm/manifest.ts"

/** Of all databases in memory and open transactions of a program. */
const held_max = 8 * 2 ** 20

const messages: Partial<Record<SqlError["kind"], string>> = {
  syntax: 'near "%": syntax error',
  noTable: "no such table: %",
  hasTable: "table % already exists",
  noColumn: "no such column: %",
  duplicate: "UNIQUE constraint failed: %",
  required: "NOT NULL constraint failed: %",
}

const parts =
  /--.*|'(?:[^']|'')*'|"[^"]*"|`[^`]*`|\?\d*|[:@$]\w+|\binteger(?: +not null)? +primary +key(?: +autoincrement)?|\binsert +or +ignore|\b(?:datetime|date)\('now'\)/gi

const literalOf = (value: unknown): string =>
  typeof value === "string"
    ? `'${bytesOf(value).replace(/['\\]/g, "$&$&")}'`
    : value === null || value === undefined
      ? "null"
      : String(Number(value))

/** In MySQL's dialect, with the values of its parameters. */
function translated(sql: string, values: unknown): string {
  const given = fieldsOf(values)
  let count = 0
  return sql.replace(parts, (part) => {
    if (part.startsWith("'")) return part.replaceAll("\\", "\\\\")
    if (/^["`]/.test(part)) return `\`${part.slice(1, -1)}\``
    if (part.startsWith("?")) return literalOf(given[part === "?" ? count++ : Number(part.slice(1)) - 1])
    if (/^[:@$]/.test(part))
      return literalOf(Array.isArray(values) ? given[count++] : (given[part] ?? given[part.slice(1)]))
    if (/^date/i.test(part)) return /^datetime/i.test(part) ? "now()" : "curdate()"
    return part.replace(/^insert +or/i, "insert").replace(/^integer.*/i, "integer primary key auto_increment")
  })
}

const isCatalog = (value: unknown): value is Catalog => fieldsOf(value).format === 1

/** `sqlite(connection, path, sql, values)` gives the last statement's result, or an `error`. A database without a path is in memory. */
export function sqliteCalls(process: Process): Readonly<Record<string, SystemCall>> {
  /** Catalogs by connection, that are in no file. */
  const [memories, transactions] = [new Map<unknown, string>(), new Map<unknown, string>()]

  function run(connection: unknown, path: string, statement: string): object {
    const read = () => (path ? textAt(process.files, path) : (memories.get(connection) ?? ""))
    const keep = (text: string) => (path ? process.files.write(path, text) : memories.set(connection, text))
    const tokens = new Tokens(statement, "mysql")
    const pending = transactions.get(connection)
    const word = tokens.take("begin", "commit", "end", "rollback", "pragma")
    if (word === "begin") transactions.set(connection, pending ?? read())
    else if (word && word !== "pragma") {
      if (pending && word !== "rollback") keep(pending)
      transactions.delete(connection)
    }
    if (word) return { columns: [], rows: [], changes: 0 }
    const text = pending ?? read()
    const catalog = text === "" ? { format: 1, users: [], databases: [{ name: "main", tables: [] }] } : parseJson(text)
    if (!isCatalog(catalog)) throw new SqlError("unsupported", "a database file that the real SQLite has written")
    const fixed = { dialect: "mysql", database: "main", parameters: [], version: "3.45.0" } as const
    const session: SqlSession = {
      ...fixed,
      catalog,
      connection: { skipsForeignKeys: true },
      now: process.kernel.now,
      work: 0,
    }
    const { tag, columns, rows, insertId } = execute(tokens, session)
    const next = tag.startsWith("SELECT") ? undefined : JSON.stringify(catalog)
    if (next && [...memories.values(), ...transactions.values(), next].join("").length > held_max)
      throw new SqlError("unsupported", `more than ${held_max / 2 ** 20} MB in SQLite`)
    if (next) pending === undefined ? keep(next) : transactions.set(connection, next)
    return {
      columns: columns.map(({ name }) => textOf(name)),
      rows: rows.map((row) =>
        row.map((value, at) =>
          value === null || (typeof value === "string" && !isNumeric(columns[at]?.type ?? "text"))
            ? value && textOf(value)
            : Number(value),
        ),
      ),
      changes: next ? Number(/\d+$/.exec(tag) ?? 0) : 0,
      insertId: insertId === undefined ? undefined : insertId || rowNumber(catalog, statement),
    }
  }

  return {
    sqlite: ([connection, name, sql, values]) => {
      const { whole, rest } = splitStatements(translated(bytesOf(String(sql)), values), "mysql")
      const path = name ? process.path(bytesOf(String(name))) : ""
      try {
        const statements = [...whole, rest].filter((one) => new Tokens(one, "mysql").next)
        return statements.map((one) => run(connection, path, one)).at(-1) ?? { columns: [], rows: [], changes: 0 }
      } catch (error) {
        if (error instanceof RangeError) return { error: "not simulated: a statement of this size" }
        if (!(error instanceof SqlError)) throw error
        return { error: textOf(messages[error.kind]?.replace("%", () => error.message) ?? error.in("mysql").message) }
      }
    },
  }
}

/** The number of the row that an INSERT has added to a table without numbers of its own. */
function rowNumber({ databases }: Catalog, insert: string): number {
  const [, name] = /\binto +`?(\w+)/i.exec(insert) ?? []
  return databases[0]?.tables.find((one) => one.name === name)?.rows.length ?? 0
}
