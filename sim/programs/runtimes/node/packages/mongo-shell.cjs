// A stand-in for mongosh. Its commands are lines of JSON on descriptor 3: see clients/mongosh.ts.
const { randomBytes } = require("node:crypto")
const fs = require("node:fs")
const { inspect } = require("node:util")
const system = require("internal/system")

const notSimulated = 115
/** The exit code after something that is not simulated, as opposed to wrong. */
const beyond = 69

function typedLine() {
  const line = Buffer.alloc(65_536)
  return line.toString("utf8", 0, fs.readSync(0, line))
}

function ObjectId(hex = randomBytes(12).toString("hex")) {
  return Object.assign(Object.create(ObjectId.prototype), { $oid: String(hex) })
}
ObjectId.prototype.toString = function () {
  return this.$oid
}
ObjectId.prototype[inspect.custom] = function () {
  return `ObjectId('${this}')`
}

function stored(key, value) {
  const given = this[key]
  if (given instanceof Date) return { $date: given.getTime() }
  return given instanceof RegExp ? { $regex: given.source, $options: given.flags } : value
}

const revived = (_, value) =>
  value?.$oid ? ObjectId(value.$oid) : value?.$date === undefined ? value : new Date(value.$date)

const failure = (message, code) => Object.assign(new Error(message), { name: "MongoServerError", code })

function send($db, command) {
  system.send(`${JSON.stringify({ ...command, $db }, stored)}\n`, "write", 3)
  // The server has answered by now.
  const reply = JSON.parse(Buffer.from(system.call("read", 3, 2 ** 26)).toString(), revived)
  if (!reply.ok) throw failure(reply.errmsg, reply.code)
  if (reply.warning) fs.writeSync(2, `${reply.warning}\n`)
  return reply
}

class Cursor {
  #read
  #options = {}

  constructor(read) {
    this.#read = read
    for (const name of "hasNext next size itcount batchSize hint collation explain projection".split(" "))
      this[name] = () => {
        throw failure(`not simulated: cursor.${name}()`, notSimulated)
      }
  }

  toArray = () => this.#read(this.#options).cursor.firstBatch
  sort = (sort) => this.#with({ sort })
  skip = (skip) => this.#with({ skip })
  limit = (limit) => this.#with({ limit })
  pretty = () => this
  count = () => this.toArray().length
  forEach = (act) => this.toArray().forEach(act)
  map = (change) => this.toArray().map(change)

  #with(options) {
    Object.assign(this.#options, options)
    return this
  }

  [Symbol.iterator]() {
    return this.toArray().values()
  }
}

function collectionOf(database, name) {
  const run = (verb, more) => send(database, { [verb]: name, ...more })
  const find = (filter, projection, more) =>
    new Cursor((options) => run("find", { filter, projection, ...more, ...options }))
  const count = (query, options) => find(query, undefined, options).count()
  function insert(given, options) {
    const documents = [given].flat().map((one) => ({ _id: ObjectId(), ...one }))
    run("insert", { documents, ...options })
    return { acknowledged: true, insertedIds: { ...documents.map(({ _id }) => _id) } }
  }
  const update = (multi) => (q, u, options) => {
    const { n, nModified, upserted = [] } = run("update", { updates: [{ q, u, multi, ...options }] })
    return {
      acknowledged: true,
      matchedCount: n - upserted.length,
      modifiedCount: nModified,
      upsertedCount: upserted.length,
    }
  }
  const remove = (limit) => (q, options) => ({
    acknowledged: true,
    deletedCount: run("delete", { deletes: [{ q, limit, ...options }] }).n,
  })
  const methods = {
    ...{ find, count, countDocuments: count, estimatedDocumentCount: count, insert, insertMany: insert },
    ...{ update: update(false), updateOne: update(false), replaceOne: update(false), updateMany: update(true) },
    ...{ deleteOne: remove(1), deleteMany: remove(0), remove: remove(0) },
    insertOne: (one) => ({ acknowledged: true, insertedId: insert(one).insertedIds[0] }),
    findOne: (...args) =>
      find(...args)
        .limit(1)
        .toArray()[0] ?? null,
    aggregate: (pipeline, options) => new Cursor(() => run("aggregate", { pipeline, ...options })),
    drop: () => run("drop").ok === 1,
    createIndex(key, options) {
      const index = { key, name: Object.entries(key).flat().join("_"), ...options }
      run("createIndexes", { indexes: [index] })
      return index.name
    },
  }
  // What is called like a collection is a method of the database that is not simulated.
  const refuse = (what) => () => {
    throw failure(`not simulated: db.${what}()`, notSimulated)
  }
  return new Proxy(refuse(name), {
    get: (_, key) =>
      typeof key === "string" ? (methods[key] ?? refuse(`${name}.${key}`)) : () => `${database}.${name}`,
  })
}

const namesOf = (list) => list.map(({ name }) => name).sort()

function databaseOf(name) {
  const run = (command) => send(name, typeof command === "string" ? { [command]: 1 } : command)
  const methods = {
    ...{
      runCommand: run,
      adminCommand: run,
      getSiblingDB: databaseOf,
      getName: () => name,
      [inspect.custom]: () => name,
    },
    getCollection: (collection) => collectionOf(name, collection),
    getCollectionNames: () => namesOf(run("listCollections").cursor.firstBatch),
    createCollection: (create, options) => run({ create, ...options }),
    createUser: ({ user, pwd }) => run({ createUser: user, pwd }),
    dropDatabase: () => run("dropDatabase"),
    auth: () => ({ ok: 1 }),
  }
  return new Proxy(methods, {
    get: (_, key) => methods[key] ?? (typeof key === "string" ? collectionOf(name, key) : undefined),
  })
}

const shown = (value) =>
  typeof value === "string" ? value : inspect(value instanceof Cursor ? value.toArray() : value, { depth: 6 })
const print = (...values) => void fs.writeSync(1, `${values.map(shown).join(" ")}\n`)

function use(name) {
  globalThis.db = databaseOf(name)
  return `switched to db ${name}`
}

function evaluate(source) {
  const script = source
    .replace(/^\s*use +([\w-]+);?\s*$/gm, ';use("$1");')
    .replace(
      /^\s*show (dbs|databases);?\s*$/gm,
      'db.runCommand("listDatabases").databases.map(({ name }) => name).sort().join("\\n")',
    )
    .replace(/^\s*show (collections|tables);?\s*$/gm, 'db.getCollectionNames().join("\\n")')
    .replace(/^\s*(exit|quit);?\s*$/gm, "quit()")
    // So that later lines see them.
    .replace(/^(const|let) /gm, "var ")
  // biome-ignore lint/security/noGlobalEval: this is the simulated interpreter, and what the user typed is its program
  return globalThis.eval(script)
}

/** The exit code, if it failed. */
function attempt(source, prints) {
  try {
    const value = evaluate(source)
    if (prints && value !== undefined) print(value)
    return 0
  } catch (error) {
    fs.writeSync(2, `${error}\n`)
    return error?.code === notSimulated ? beyond : 1
  }
}

const isOpen = (source) => source.split(/[([{]/).length > source.split(/[)\]}]/).length

/** Lines as somebody types them: a statement goes on while brackets are open. */
function converse(nextLine) {
  for (let begun = "", line = nextLine(begun); line; line = nextLine(begun)) {
    begun += line
    if (isOpen(begun)) continue
    attempt(begun, true)
    begun = ""
  }
}

module.exports = ({ database, given, scripts, input, isTyped }) => {
  const quit = (code = 0) => process.exit(code)
  const connect = (url) => databaseOf(/(?:^|[^/]\/)([\w-]+)(\?|$)/.exec(url)?.[1] ?? "test")
  function Mongo() {
    return { getDB: databaseOf }
  }
  Object.assign(globalThis, { print, printjson: print, quit, exit: quit, use, connect, Mongo, ObjectId, fs })
  Object.assign(globalThis, { NumberInt: Number, NumberLong: Number, NumberDecimal: Number, Double: Number })
  // biome-ignore lint/complexity/useArrowFunction: scripts call it with `new` too
  globalThis.ISODate = function (text = Date.now()) {
    return new Date(text)
  }
  globalThis.load = (path) => void evaluate(fs.readFileSync(path, "utf8"))
  use(database)
  for (const [source, prints] of [
    ...given.map((one) => [one, true]),
    ...scripts.map((path) => [`load(${JSON.stringify(path)})`, false]),
  ]) {
    const exitCode = attempt(source, prints)
    if (exitCode !== 0) quit(exitCode)
  }
  const lines = input.match(/.*\n|.+/g) ?? []
  converse((begun) => {
    if (isTyped) fs.writeSync(1, begun ? "... " : `${globalThis.db.getName()}> `)
    return isTyped ? typedLine() : lines.shift()
  })
  quit()
}
