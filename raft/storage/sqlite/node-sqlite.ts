import { createRequire } from "node:module"
import type { Database, OpenSqlite, Statement } from "./database.ts"

/** The parts of Node's module `node:sqlite` that are used here. */
interface DatabaseSync {
  prepare(sql: string): StatementSync
  exec(sql: string): void
  close(): void
}

interface StatementSync {
  run(...parameters: unknown[]): { readonly changes: number | bigint }
  get(...parameters: unknown[]): Row | undefined
  iterate(...parameters: unknown[]): Iterable<Row>
  /** Exists since Node 22.16. */
  setReturnArrays?(enabled: boolean): void
}

type Row = Readonly<Record<string, unknown>> | ReadonlyArray<unknown>

interface NodeSqlite {
  readonly DatabaseSync: new (path: string, options: { timeout: number; readOnly: boolean }) => DatabaseSync
}

/** Node's own SQLite with the methods of better-sqlite3; undefined before Node 22.13. */
export function openWithNode(): OpenSqlite | undefined {
  const sqlite = load()
  if (sqlite === undefined) return undefined
  return (path, { timeout = 5_000, readonly = false } = {}) =>
    new NodeDatabase(path, new sqlite.DatabaseSync(path, { timeout, readOnly: readonly }))
}

function load(): NodeSqlite | undefined {
  const { emitWarning } = process
  // Silence the warning of Node 22 that the module is experimental.
  process.emitWarning = () => undefined
  try {
    return createRequire(import.meta.url)("node:sqlite") as NodeSqlite
  } catch {
    return undefined
  } finally {
    process.emitWarning = emitWarning
  }
}

class NodeDatabase implements Database {
  readonly name: string
  readonly #database: DatabaseSync
  #inTransaction = false
  #isOpen = true

  constructor(name: string, database: DatabaseSync) {
    this.name = name
    this.#database = database
  }

  prepare<Parameters extends unknown[] = unknown[]>(sql: string): Statement<Parameters> {
    return new NodeStatement<Parameters>(this.#database.prepare(sql))
  }

  transaction<Arguments extends unknown[], Result>(act: (...given: Arguments) => Result) {
    const run = (begin: string, given: Arguments): Result => {
      if (this.#inTransaction) throw new Error("a transaction within another one")
      this.#database.exec(begin)
      this.#inTransaction = true
      try {
        const result = act(...given)
        this.#database.exec("COMMIT")
        return result
      } catch (error) {
        this.#rollBack()
        throw error
      } finally {
        this.#inTransaction = false
      }
    }
    return Object.assign((...given: Arguments) => run("BEGIN", given), {
      immediate: (...given: Arguments) => run("BEGIN IMMEDIATE", given),
    })
  }

  /** Rolls back the transaction, unless SQLite already has, as it may after a full disk. */
  #rollBack(): void {
    try {
      this.#database.exec("ROLLBACK")
    } catch {
      // There is nothing left to roll back.
    }
  }

  exec(sql: string): unknown {
    this.#database.exec(sql)
    return this
  }

  pragma(source: string, { simple = false }: { readonly simple?: boolean } = {}): unknown {
    const statement = this.prepare(`PRAGMA ${source}`)
    return simple ? statement.pluck().get() : statement.all()
  }

  close(): void {
    if (this.#isOpen) this.#database.close()
    this.#isOpen = false
  }
}

class NodeStatement<Parameters extends unknown[]> implements Statement<Parameters> {
  readonly #statement: StatementSync
  #read: (row: Row) => unknown = (row) => row

  constructor(statement: StatementSync) {
    this.#statement = statement
  }

  run(...parameters: Parameters): { readonly changes: number } {
    return { changes: Number(this.#statement.run(...parameters).changes) }
  }

  get(...parameters: Parameters): unknown {
    const row = this.#statement.get(...parameters)
    return row === undefined ? undefined : this.#read(row)
  }

  all(...parameters: Parameters): unknown[] {
    return [...this.iterate(...parameters)]
  }

  *iterate(...parameters: Parameters): Iterable<unknown> {
    for (const row of this.#statement.iterate(...parameters)) yield this.#read(row)
  }

  raw(): this {
    this.#statement.setReturnArrays?.(true)
    this.#read = Object.values
    return this
  }

  pluck(): this {
    this.raw()
    this.#read = (row) => Object.values(row)[0]
    return this
  }
}

/** The names of the SQLite result codes that error.ts classifies as faults, by number. */
const names: Readonly<Record<number, string>> = {
  2: "SQLITE_INTERNAL",
  3: "SQLITE_PERM",
  5: "SQLITE_BUSY",
  6: "SQLITE_LOCKED",
  7: "SQLITE_NOMEM",
  8: "SQLITE_READONLY",
  10: "SQLITE_IOERR",
  11: "SQLITE_CORRUPT",
  13: "SQLITE_FULL",
  14: "SQLITE_CANTOPEN",
  15: "SQLITE_PROTOCOL",
  22: "SQLITE_NOLFS",
  26: "SQLITE_NOTADB",
  522: "SQLITE_IOERR_SHORT_READ",
  8202: "SQLITE_IOERR_DATA",
  8458: "SQLITE_IOERR_CORRUPTFS",
}

/** The name of an error's SQLite result code, such as SQLITE_FULL, from either driver. Undefined for other errors. */
export function sqliteCodeOf(error: unknown): string | undefined {
  if (!(error instanceof Error && "code" in error && typeof error.code === "string")) return undefined
  if (error.code.startsWith("SQLITE_")) return error.code
  if (error.code !== "ERR_SQLITE_ERROR" || !("errcode" in error) || typeof error.errcode !== "number") return undefined
  return names[error.errcode] ?? names[error.errcode & 0xff] ?? "SQLITE_ERROR"
}
