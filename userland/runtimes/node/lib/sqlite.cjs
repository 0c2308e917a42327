// node:sqlite: see sqlite-calls.ts.
const fs = require("node:fs")
const { call, nodeError } = require("internal/system")

let connections = 0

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

  #run(sql, args = []) {
    const [first] = args
    const isValue = Object(first) !== first || first instanceof Date || ArrayBuffer.isView(first)
    const values = args.length === 1 && !isValue ? first : args
    const { error, columns, rows, changes, insertId } = call("sqlite", this.#id, this.#path, sql, values)
    if (error) throw nodeError("ERR_SQLITE_ERROR", error)
    const objects = rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])))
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
    this.exec("rollback")
  }
}

module.exports = { DatabaseSync }
