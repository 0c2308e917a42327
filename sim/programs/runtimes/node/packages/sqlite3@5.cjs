// Statements are executed in the order in which they are given, as if all were serialized.
const EventEmitter = require("node:events")
const { DatabaseSync } = require("node:sqlite")

const isFunction = (value) => typeof value === "function"

/** This driver binds a whole number as an integer. */
function withIntegers(value) {
  if (Array.isArray(value)) return value.map(withIntegers)
  if (value?.constructor !== Object) return Number.isSafeInteger(value) ? BigInt(value) : value
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withIntegers(one)]))
}

/** Calls back, or emits the error if nobody waits for it. `act` returns the callback's `this` and its result. */
function later(emitter, callback, act, usualCode = "SQLITE_ERROR") {
  setImmediate(() => {
    let outcome
    try {
      outcome = act() ?? [emitter]
    } catch ({ message }) {
      const code = message.includes("constraint failed") ? "SQLITE_CONSTRAINT" : usualCode
      const error = Object.assign(new Error(`${code}: ${message}`), { code })
      return callback ? callback.call(emitter, error) : emitter.emit("error", error)
    }
    callback?.call(outcome[0], null, ...outcome.slice(1))
  })
  return emitter
}

class Statement extends EventEmitter {
  #ask

  constructor(ask) {
    super()
    this.#ask = (method, args) =>
      ask(
        method,
        args.filter((arg) => !isFunction(arg)),
      )
  }
  run(...args) {
    return later(this, args.find(isFunction), () => {
      const { changes, lastInsertRowid } = this.#ask("run", args)
      return [Object.assign(this, { changes, lastID: lastInsertRowid })]
    })
  }
  get(...args) {
    return later(this, args.find(isFunction), () => [this, this.#ask("get", args)])
  }
  all(...args) {
    return later(this, args.find(isFunction), () => [this, this.#ask("all", args)])
  }
  each(...args) {
    const [each, done] = args.filter(isFunction)
    return this.all(...args.filter((arg) => !isFunction(arg)), (error, rows = []) => {
      if (error) each(error)
      for (const row of rows) each(null, row)
      done?.(error, rows.length)
    })
  }
  finalize(callback) {
    return later(this, callback, () => {})
  }
}

class Database extends EventEmitter {
  #database

  constructor(filename, ...more) {
    super()
    this.filename = filename
    const open = () => {
      this.#database = new DatabaseSync(filename, { enableForeignKeyConstraints: false })
      this.emit("open")
    }
    later(this, more.find(isFunction), open, "SQLITE_CANTOPEN")
  }
  prepare(sql, ...bound) {
    const statement = new Statement((method, args) =>
      this.#database
        .prepare(sql)
        [method](...withIntegers(args.length > 0 ? args : bound.filter((arg) => !isFunction(arg)))),
    )
    return later(statement, bound.find(isFunction), () => {})
  }
  exec(sql, callback) {
    return later(this, callback, () => this.#database.exec(sql))
  }
  close(callback) {
    return later(this, callback, () => this.#database.close())
  }
  serialize(run) {
    run?.()
  }
  parallelize(run) {
    run?.()
  }
  configure() {}
}
for (const method of ["run", "get", "all", "each"])
  Database.prototype[method] = function (sql, ...args) {
    this.prepare(sql)[method](...args)
    return this
  }

module.exports = {
  Database,
  Statement,
  OPEN_READONLY: 1,
  OPEN_READWRITE: 2,
  OPEN_CREATE: 4,
  verbose: () => module.exports,
}
