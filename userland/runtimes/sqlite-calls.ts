// SQLite, as far as the simulated SQL servers have its language. A database file has their catalog, not SQLite's format.

import { bytesOf, textOf } from "../../core/files/bytes.ts"
import type { Process } from "../../machine/kernel/process.ts"
import { type Catalog, isNumeric, SqlError, type SqlSession } from "../applications/sql/catalog.ts"
import { execute } from "../applications/sql/statements.ts"
import { splitStatements, Tokens } from "../applications/sql/tokens.ts"
import type { SystemCall } from "./file-calls.ts"
import { fieldsOf, parseJson, textAt } from "./npm/manifest.ts"
import { masterOf, tableInfo, translate, withoutReplace } from "./sqlite-dialect.ts"

/** Of all databases in memory and open transactions of a program. */
const held_max = 8 * 2 ** 20

const messages: Partial<Record<SqlError["kind"], string>> = {
  syntax: 'near "%": syntax error',
  noTable: "no such table: %",
  hasTable: "table % already exists",
  noColumn: "no such column: %",
  duplicate: "UNIQUE constraint failed: %",
  noParent: "FOREIGN KEY constraint failed",
  hasChild: "FOREIGN KEY constraint failed",
  required: "NOT NULL constraint failed: %",
}

const isCatalog = (value: unknown): value is Catalog => fieldsOf(value).format === 1

const nothing = { columns: [], rows: [], changes: 0 }

/** An error in SQLite's own words. */
class Refusal extends Error {}

/**
 * `sqlite(connection, path, sql, values, countsValues)` gives the last statement's result, or an `error`. A database without a path is in memory.
 * There are no locks: of two transactions that write at the same time, the later commit fails.
 */
export function sqliteCalls(process: Process): Readonly<Record<string, SystemCall>> {
  /** Catalogs by connection, that are in no file; and what each transaction found before it first wrote. */
  const [memories, transactions] = [new Map<unknown, string>(), new Map<unknown, string>()]
  const bases = new Map<unknown, string>()
  const withForeignKeys = new Set<unknown>()

  function run(connection: unknown, path: string, statement: string): object {
    const read = () => (path ? textAt(process.files, path) : (memories.get(connection) ?? ""))
    const keep = (text: string) => (path ? process.files.write(path, text) : memories.set(connection, text))
    const pending = transactions.get(connection)
    const word = new Tokens(statement, "mysql").take("begin", "commit", "end", "rollback to", "rollback", "pragma")
    if (word === "rollback to") throw new SqlError("unsupported", "savepoints in SQLite")
    if (word === "begin") transactions.set(connection, pending ?? "")
    else if (word && word !== "pragma") {
      const base = bases.get(connection)
      for (const all of [transactions, bases]) all.delete(connection)
      if (pending && word !== "rollback") {
        if (base !== read()) throw new Refusal("database is locked")
        keep(pending)
      }
    }
    if (word && word !== "pragma") return nothing
    const text = pending || read()
    const catalog = text === "" ? { format: 1, users: [], databases: [{ name: "main", tables: [] }] } : parseJson(text)
    const [, isOn] = /^\s*pragma\s+foreign_keys\s*=\s*'?(\w+)/i.exec(statement) ?? []
    if (isOn) withForeignKeys[/^(on|1|true|yes)$/i.test(isOn) ? "add" : "delete"](connection)
    const [, described] = /^\s*pragma\s+table_info\s*\(\W*(\w+)/i.exec(statement) ?? []
    if (word && !described) return nothing
    if (!isCatalog(catalog)) throw new SqlError("unsupported", "a database file that the real SQLite has written")
    const tables = catalog.databases[0]?.tables ?? []
    if (described) return { ...nothing, ...tableInfo(tables, described) }
    if (/^\s*select\b.*sqlite_master/is.test(statement))
      catalog.databases = [{ name: "main", tables: [...tables, masterOf(tables)] }]
    const fixed = { dialect: "mysql", isSqlite: true, database: "main", parameters: [], version: "3.45.0" } as const
    const session: SqlSession = {
      ...fixed,
      catalog,
      connection: { skipsForeignKeys: !withForeignKeys.has(connection) || /^\s*(create|alter|drop)/i.test(statement) },
      now: process.kernel.now,
      work: 0,
    }
    const { tag, columns, rows, insertId } = execute(new Tokens(withoutReplace(statement, tables), "mysql"), session)
    const next = tag.startsWith("SELECT") ? undefined : JSON.stringify(catalog)
    if (next && [...memories.values(), ...transactions.values(), next].join("").length > held_max)
      throw new SqlError("unsupported", `more than ${held_max / 2 ** 20} MB in SQLite`)
    if (next && pending === "") bases.set(connection, text)
    if (next) pending === undefined ? keep(next) : transactions.set(connection, next)
    return {
      columns: columns.map(({ name }) => textOf(name)),
      reals: columns.map(({ type }) => type === "float8"),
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
    sqlite: ([connection, name, sql, values, countsValues]) => {
      const path = name ? process.path(bytesOf(String(name))) : ""
      try {
        const { text, wanted, missing } = translate(bytesOf(String(sql)), values)
        if (countsValues && missing) throw new Refusal(`You did not supply a value for binding parameter ${missing}.`)
        if (countsValues && Array.isArray(values) && values.length !== wanted)
          throw new Refusal(
            `Incorrect number of bindings supplied. The current statement uses ${wanted}, and there are ${values.length} supplied.`,
          )
        const { whole, rest } = splitStatements(text, "mysql")
        const statements = [...whole, rest].filter((one) => new Tokens(one, "mysql").next)
        return statements.map((one) => run(connection, path, one)).at(-1) ?? nothing
      } catch (error) {
        if (error instanceof Refusal) return { error: error.message }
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
