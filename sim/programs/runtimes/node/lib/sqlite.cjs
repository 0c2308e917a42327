// node:sqlite: see sqlite/sqlite.ts.
const fs = require("node:fs")
const { call, nodeError } = require("internal/system")

let connections = 0

function bound(value) {
  if (typeof value === "bigint") return { whole: String(value) }
  if (ArrayBuffer.isView(value)) return { blob: Buffer.from(value).toString("hex") }
  return value instanceof Date ? value.getTime() : (value ?? null)
}

const read = (cell) =>
  cell?.blob === undefined ? (cell?.real ?? (cell?.whole ? Number(cell.whole) : cell)) : Buffer.from(cell.blob, "hex")

class DatabaseSync {
  #id = ++connections
  #path

  constructor(path = "", { enableForeignKeyConstraints = true } = {}) {
    this.#path = path === ":memory:" ? "" : String(path)
    try {
      if (this.#path && !fs.existsSync(this.#path)) fs.writeFileSync(this.#path, "")
    } catch {
      throw nodeError("ERR_SQLITE_ERROR", "unable to open database file")
    }
    if (enableForeignKeyConstraints) this.exec("pragma foreign_keys = on")
  }

  #run(sql, args) {
    const [first] = args ?? []
    const isValue = Object(first) !== first || first instanceof Date || ArrayBuffer.isView(first)
    const given = args?.length === 1 && !isValue ? first : args
    const values = Array.isArray(given)
      ? given.map(bound)
      : given && Object.fromEntries(Object.entries(given).map(([name, one]) => [name, bound(one)]))
    const { error, columns, rows, changes, insertId } = call("sqlite", this.#id, this.#path, sql, values)
    if (error) throw nodeError("ERR_SQLITE_ERROR", error)
    const objects = rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, read(row[at])])))
    return { objects, changes, lastInsertRowid: insertId ?? 0 }
  }

  exec(sql) {
    this.#run(sql)
  }

  prepare(sql) {
    const all = (...args) => this.#run(sql, args).objects
    return {
      all,
      get: (...args) => all(...args)[0],
      iterate: (...args) => all(...args).values(),
      run: (...args) => {
        const { changes, lastInsertRowid } = this.#run(sql, args)
        return { changes, lastInsertRowid }
      },
    }
  }

  close() {
    call("sqlite", this.#id, this.#path, null)
  }
}

module.exports = { DatabaseSync }
