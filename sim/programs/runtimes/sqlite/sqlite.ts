// The real SQLite, from sql.js. Only its WebAssembly module is used: the package's loader is asynchronous, and reads the host's clock.
import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Process, Run } from "../../../docker/kernel/process.ts"
import { wasmModule } from "../assets.ts"
import { fieldsOf, textAt } from "../npm/manifest.ts"
import { type CFunction, Coroutine } from "../wasm/coroutine.ts"
import { isCatalogFile, migrationScript } from "./migration.ts"
import { type DatabaseCopy, systemImports } from "./system.ts"

type Name =
  | ("open" | "close_v2" | "prepare_v2" | "step" | "finalize" | "errmsg" | "changes")
  | `bind_${"parameter_index" | "double" | "text" | "blob"}`
  | `column_${"count" | "name" | "type" | "double" | "blob" | "bytes"}`
type StartUp = "__wasm_call_ctors" | "__set_stack_limits" | `emscripten_stack_${"init" | "get_base" | "get_end"}`
type Exports = Record<`sqlite3_${Name}` | "malloc" | "free" | StartUp, CFunction> & {
  sqlite3_bind_int64(statement: number, at: number, value: bigint): number
}

/** For `tools/runtimes.mjs`. */
export const suspendingImports = /^$/
export const usedExports = /^(sqlite3_(?!value|result|backup)|malloc|free|__wasm_call|__set_stack|emscripten_stack)/

const [ROW, DONE, TRANSIENT] = [100, 101, -1]
const result_max = 16 * 2 ** 20

/** A commit is written at once, so the journal is always in memory. */
const journalMode = /(?<=^\s*|;\s*)pragma\s+journal_mode\s*=\s*\W?(\w+)['"]?/gi

class SqliteError extends Error {}

/** JSON has what it lacks as `{ whole }`, `{ real }` and `{ blob }`. A bare number is bound as a real one, and read from an integer. */
interface Result {
  readonly columns: ReadonlyArray<string>
  readonly rows: ReadonlyArray<ReadonlyArray<unknown>>
}

/** The databases of one program. A long statement takes simulated time, like any computation. */
export class Sqlite {
  readonly #process: Process
  readonly #vm: Coroutine<Exports>
  readonly #copies: Array<DatabaseCopy> = []
  readonly #connections = new Map<unknown, number>()
  /** Two words for what a function returns through pointers. */
  readonly #out: number

  constructor(process: Process) {
    this.#process = process
    const imports = (vm: Coroutine<Exports>) => systemImports(vm, process, this.#copies)
    // No other program runs between a commit and its writing back.
    const preempted = () => process.compute(this.#copies.some(({ isChanged }) => isChanged) ? 0 : 1)
    this.#vm = new Coroutine<Exports>(wasmModule("sqlite"), imports, preempted)
    const { exports } = this.#vm
    exports.emscripten_stack_init()
    exports.__set_stack_limits(exports.emscripten_stack_get_base(), exports.emscripten_stack_get_end())
    exports.__wasm_call_ctors()
    this.#out = exports.malloc(8)
  }

  /** The system call: the last statement's result, or an `error`. Without a path the database is in memory; without SQL it is closed. */
  *call([connection, path, sql, values]: ReadonlyArray<unknown>): Run<object> {
    const { exports } = this.#vm
    try {
      const db = this.#connections.get(connection) ?? (yield* this.#open(bytesOf(String(path))))
      this.#connections.set(connection, db)
      if (sql === null) return { code: exports.sqlite3_close_v2(db), isClosed: this.#connections.delete(connection) }
      if (/(^|;)\s*(attach|vacuum\s+into)\s/i.test(`${sql}`)) return { error: "not simulated: other database files" }
      const script = bytesOf(String(sql)).replace(journalMode, "select lower('$1') as journal_mode")
      const result = yield* this.#run(db, script, values)
      const [[insertId] = []] = (yield* this.#run(db, "select last_insert_rowid()")).rows
      return { ...result, changes: exports.sqlite3_changes(db), insertId }
    } catch (error) {
      if (!(error instanceof SqliteError)) throw error
      return { error: error.message }
    }
  }

  *#open(given: string): Run<number> {
    const { files } = this.#process
    const path = given && files.realPath(this.#process.path(given))
    const text = path && textAt(files, path)
    const isNew = path !== "" && !this.#copies.some((copy) => copy.path === path)
    const isOld = isNew && isCatalogFile(text)
    if (isNew) this.#copies.push(isOld ? { path, base: text, data: "" } : { path, data: text })
    this.#withText(path || ":memory:", (name) => this.#vm.exports.sqlite3_open(name, this.#out))
    const db = this.#vm.word(this.#out)
    yield* this.#run(db, "pragma journal_mode = memory; pragma temp_store = memory; pragma cache_spill = off")
    if (isOld) yield* this.#run(db, migrationScript(text))
    return db
  }

  #allocate(text: string): number {
    const address = this.#vm.exports.malloc(text.length + 1)
    if (address === 0) throw new SqliteError("out of memory")
    this.#vm.bytes.set(Buffer.from(`${text}\0`, "latin1"), address)
    return address
  }

  #withText(text: string, use: (address: number) => number): number {
    const address = this.#allocate(text)
    const result = use(address)
    this.#vm.exports.free(address)
    return result
  }

  *#run(db: number, script: string, values?: unknown): Run<Result> {
    const vm = this.#vm
    const { exports } = vm
    const start = this.#allocate(script)
    let result: Result = { columns: [], rows: [] }
    let statement = 0
    try {
      for (let at = start; at < start + script.length; ) {
        exports.sqlite3_finalize(statement)
        const code = exports.sqlite3_prepare_v2(db, at, -1, this.#out, this.#out + 4)
        statement = vm.word(this.#out)
        if (code !== 0) throw new SqliteError(this.#string(exports.sqlite3_errmsg(db)))
        at = Math.max(at + 1, vm.word(this.#out + 4))
        if (statement === 0) continue
        if (values !== undefined && values !== null) this.#bind(statement, values)
        result = yield* this.#execute(db, statement)
      }
      return result
    } finally {
      exports.sqlite3_finalize(statement)
      exports.free(start)
    }
  }

  #string(address: number): string {
    return Buffer.from(this.#vm.cString(address)).toString()
  }

  *#execute(db: number, statement: number): Run<Result> {
    const { exports } = this.#vm
    const length = exports.sqlite3_column_count(statement)
    const columns = Array.from({ length }, (_, at) => this.#string(exports.sqlite3_column_name(statement, at)))
    const rows: Array<ReadonlyArray<unknown>> = []
    for (let size = 0; size < result_max; size += JSON.stringify(rows.at(-1)).length) {
      const step = yield* this.#vm.call(exports.sqlite3_step, statement)
      this.#writeBack()
      if (step === DONE) return { columns, rows }
      if (step !== ROW) throw new SqliteError(this.#string(exports.sqlite3_errmsg(db)))
      rows.push(columns.map((_, at) => this.#value(statement, at)))
    }
    throw new SqliteError("not simulated: a result of this size")
  }

  #writeBack(): void {
    for (const copy of this.#copies.filter(({ isChanged }) => isChanged)) {
      // If the disk is full, the copy is read again.
      Object.assign(copy, { isChanged: false, base: undefined })
      this.#process.files.write(copy.path, copy.data)
      copy.base = copy.data
    }
  }

  #bind(statement: number, values: unknown): void {
    const { exports } = this.#vm
    let wanted = 0
    // sql.js does not export the count of parameters. A text at address 0 is NULL.
    while (exports.sqlite3_bind_text(statement, wanted + 1, 0, 0, 0) === 0) wanted++
    const find = (name: number): number => exports.sqlite3_bind_parameter_index(statement, name)
    const placeOf = (name: string) => Math.max(...["", ":", "@", "$"].map((mark) => this.#withText(mark + name, find)))
    const given = Object.entries(fieldsOf(values))
      .map(([name, value]) => [Array.isArray(values) ? Number(name) + 1 : placeOf(name), value] as const)
      .filter(([at]) => at > 0)
    const counts = `The current statement uses ${wanted}, and there are ${given.length} supplied.`
    if (given.length !== wanted) throw new SqliteError(`Incorrect number of bindings supplied. ${counts}`)
    for (const [at, value] of given) {
      const { whole, blob } = fieldsOf(value)
      const bytes = typeof value === "string" ? bytesOf(value) : Buffer.from(String(blob), "hex").toString("latin1")
      const bindBytes = typeof value === "string" ? exports.sqlite3_bind_text : exports.sqlite3_bind_blob
      if (typeof value === "number") exports.sqlite3_bind_double(statement, at, value)
      else if (typeof value === "boolean" || whole)
        exports.sqlite3_bind_int64(statement, at, BigInt(whole ? String(whole) : Number(value)))
      else if (typeof value === "string" || blob !== undefined)
        this.#withText(bytes, (text) => bindBytes(statement, at, text, bytes.length, TRANSIENT))
      else if (value !== null) throw new SqliteError("not simulated: binding a value of this type")
    }
  }

  #value(statement: number, at: number): unknown {
    const { exports } = this.#vm
    const type = ["", "integer", "real", "text", "blob"][exports.sqlite3_column_type(statement, at)]
    if (type === undefined) return null
    if (type === "real") return { real: exports.sqlite3_column_double(statement, at) }
    const address = exports.sqlite3_column_blob(statement, at)
    const end = address + exports.sqlite3_column_bytes(statement, at)
    const bytes = Buffer.from(this.#vm.bytes.subarray(address, end))
    if (type !== "integer") return type === "text" ? bytes.toString() : { blob: bytes.toString("hex") }
    return Number.isSafeInteger(Number(`${bytes}`)) ? Number(`${bytes}`) : { whole: `${bytes}` }
  }
}
