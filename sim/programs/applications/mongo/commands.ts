import type { AppHost } from "../../../docker/engine/containers/application.ts"
import { SystemError } from "../../../docker/files/error.ts"
import { type Document, documentOf, listOf, MongoError, notSimulated } from "./bson.ts"
import { aggregated, found, isSame, projected, updated, valueAt } from "./query.ts"
import { readStore, type Stored, writeStore } from "./store.ts"

/** The documents of one collection. Its unique indexes are documents of a collection beside it. */
class Collection {
  readonly name: string
  documents: ReadonlyArray<Document>
  readonly #host: AppHost
  readonly #database: string
  readonly #others: ReadonlyArray<Stored>

  constructor(host: AppHost, database: string, name: string) {
    const all = readStore(host.files)
    const isOwn = (one: Stored): boolean => one.database === database && one.collection === name
    this.name = name
    this.documents = all.filter(isOwn).map(({ document }) => document)
    this.#host = host
    this.#database = database
    this.#others = all.filter((one) => !isOwn(one))
  }

  get indexes(): Collection {
    return new Collection(this.#host, this.#database, `system.indexes.${this.name}`)
  }

  find(filter: unknown, order?: unknown): ReadonlyArray<Document> {
    return found(this.documents, filter, order)
  }

  /** What an update adds that has found nothing. */
  upserted(filter: unknown, update: unknown): Document {
    const equal = Object.entries(documentOf(filter)).filter(
      ([path, value]) => !/"\$(?!oid|date)/.test(JSON.stringify([path, value])),
    )
    const $oid =
      Math.floor(this.#host.now).toString(16).padEnd(16, "0") + this.documents.length.toString(16).padStart(8, "0")
    return updated(updated({ _id: { $oid } }, { $set: Object.fromEntries(equal) }), update)
  }

  /** Errors: MongoError, if a key would be there twice. */
  save(documents: ReadonlyArray<Document>): undefined {
    for (const { name, key } of [{ name: "_id_", key: { _id: 1 } }, ...this.indexes.documents]) {
      const seen = new Set<string>()
      for (const document of this.name.startsWith("system.") ? [] : documents) {
        const values = JSON.stringify(
          Object.fromEntries(Object.keys(documentOf(key)).map((path) => [path, valueAt(document, path) ?? null])),
        )
        if (seen.has(values))
          throw new MongoError(
            11_000,
            `E11000 duplicate key error collection: ${this.#database}.${this.name} index: ${name} dup key: ${values}`,
          )
        seen.add(values)
      }
    }
    const place = { database: this.#database, collection: this.name }
    writeStore(this.#host.files, [...this.#others, ...documents.map((document) => ({ ...place, document }))])
    this.documents = documents
  }
}

type Command = (collection: Collection, request: Document, host: AppHost) => Document

/** All in the first batch. */
const cursor = (ns: string, firstBatch: ReadonlyArray<Document>): Document => ({ cursor: { id: 0n, ns, firstBatch } })

const aggregate: Command = ({ name, documents }, { pipeline, $db }, host) => {
  const documentsIn = (other: string) => new Collection(host, String($db), other).documents
  return cursor(`${$db}.${name}`, aggregated(documents, pipeline, documentsIn))
}

function update(collection: Collection, { updates }: Document): Document {
  const upserted: Array<Document> = []
  let [n, nModified] = [0, 0]
  for (const [index, { q = {}, u, multi, upsert }] of listOf(updates).map(documentOf).entries()) {
    const matched = collection.find(q).slice(0, multi ? undefined : 1)
    const changed = new Map(matched.map((one) => [one, updated(one, u, q)]))
    const added = changed.size === 0 && upsert ? [collection.upserted(q, u)] : []
    collection.save([...collection.documents.map((one) => changed.get(one) ?? one), ...added])
    n += changed.size + added.length
    nModified += [...changed].filter(([before, after]) => !isSame(before, after)).length
    upserted.push(...added.map(({ _id }) => ({ index, _id })))
  }
  return { n, nModified, ...(upserted.length > 0 && { upserted }) }
}

const findAndModify: Command = (collection, { query, sort, update: change, remove, upsert, fields, new: wantsNew }) => {
  const [before] = collection.find(query, sort)
  const changed = () => (before ? updated(before, change, query ?? {}) : collection.upserted(query, change))
  const after = !remove && (before || upsert) ? [changed()] : []
  collection.save(
    before
      ? collection.documents.flatMap((one) => (one === before ? after : [one]))
      : [...collection.documents, ...after],
  )
  const value = wantsNew ? after[0] : before
  return {
    value: value && projected(value, fields),
    lastErrorObject: { n: before ? 1 : after.length, updatedExisting: before !== undefined && !remove },
  }
}

const namesOf = (names: ReadonlyArray<string>): ReadonlyArray<Document> =>
  [...new Set(names.map((name) => name.replace("system.indexes.", "")))]
    .filter((name) => !name.startsWith("system."))
    .map((name) => ({ name }))

const commands: ReadonlyMap<string, Command> = new Map(
  Object.entries<Command>({
    aggregate,
    update,
    findAndModify,
    // A collection without documents exists through its index.
    create({ indexes }) {
      if (indexes.documents.length === 0) indexes.save([{ name: "_id_", key: { _id: 1 } }])
      return {}
    },
    find(collection, { filter, sort, skip = 0, limit, projection, $db }) {
      const rest = collection.find(filter, sort).slice(Number(skip))
      const page = rest.slice(0, Math.abs(Number(limit)) || undefined).map((one) => projected(one, projection, filter))
      return cursor(`${$db}.${collection.name}`, page)
    },
    createUser(_, { createUser: user, pwd, $db }, host) {
      const users = new Collection(host, String($db), "system.users")
      if (users.find({ user }).length > 0) throw new MongoError(51_003, `User "${user}@${$db}" already exists`)
      users.save([...users.documents, { user, pwd }])
      return {}
    },
    count: (collection, { query }) => ({ n: collection.find(query).length }),
    insert(collection, { documents }) {
      const all = [...collection.documents, ...listOf(documents).map(documentOf)]
      // If one is a duplicate, those before it stay.
      if (!replyOf(() => collection.save(all)).ok)
        for (let count = collection.documents.length + 1; count <= all.length; count++)
          collection.save(all.slice(0, count))
      return { n: listOf(documents).length }
    },
    delete(collection, { deletes }) {
      const gone = new Set(
        listOf(deletes)
          .map(documentOf)
          .flatMap(({ q, limit }) => collection.find(q).slice(0, Number(limit) || undefined)),
      )
      collection.save(collection.documents.filter((one) => !gone.has(one)))
      return { n: gone.size }
    },
    createIndexes({ indexes }, request) {
      const isNew = ({ name, unique, sparse, partialFilterExpression }: Document) =>
        unique && !sparse && !partialFilterExpression && indexes.find({ name }).length === 0
      indexes.save([...indexes.documents, ...listOf(request.indexes).map(documentOf).filter(isNew)])
      return {}
    },
    drop(collection) {
      collection.save([])
      collection.indexes.save([])
      return {}
    },
    dropDatabase(_, { $db }, { files }) {
      writeStore(
        files,
        readStore(files).filter(({ database }) => database !== $db),
      )
      return {}
    },
    listCollections(_, { $db, filter }, { files }) {
      const names = readStore(files).flatMap(({ database, collection }) => (database === $db ? [collection] : []))
      return cursor(`${$db}.$cmd.listCollections`, found(namesOf(names), filter))
    },
    listDatabases: (_, __, { files }) => ({
      databases: namesOf(["admin", "config", "local", ...readStore(files).map(({ database }) => database)]),
    }),
  }),
)

/** Of a user that `createUser` has made. */
export function passwordOf(host: AppHost, database: string, user: string): string | undefined {
  const [found] = new Collection(host, database, "system.users").find({ user })
  return found && String(found.pwd)
}

/** The reply to a command, or to its failure. */
export function replyOf(run: () => Document | undefined): Document {
  try {
    return { ...run(), ok: 1 }
  } catch (error) {
    // A full disk, a document that is too deep, a wrong pattern.
    const isOther = error instanceof SystemError || error instanceof RangeError || error instanceof SyntaxError
    if (!(error instanceof MongoError || isOther)) throw error
    return { ok: 0, errmsg: error.message, code: error instanceof MongoError ? error.code : 8 }
  }
}

/** The members of commands, and of their updates, deletions and indexes, that are implemented or change no result. */
const knownMembers =
  /^(filter|sort|skip|limit|projection|query|pipeline|documents|(upd|del)[ae]tes|q|u|multi|upsert|update|remove|fields|new|indexes|key|name|unique|background|pwd|roles|nameOnly|cursor|batchSize|singleBatch|ordered|hint|comment|maxTimeMS|lsid|(write|read)Concern|authorizedCollections|digestPassword|apiVersion|\$db|\$readPreference)$/

/** A command on documents, which its first member names. Errors: MongoError. */
export function runCommand(host: AppHost, request: Document): Document {
  const [[name, collection] = [""]] = Object.entries(request)
  const command = commands.get(name)
  if (command === undefined || request.startTransaction)
    throw notSimulated(command ? "transactions" : `the command ${name}`)
  const parts = [request, ...listOf(request.updates ?? request.deletes ?? request.indexes)].map(documentOf)
  const unknown = parts.flatMap((part) =>
    Object.keys(part).filter((key) => part[key] !== false && key !== name && !knownMembers.test(key)),
  )
  // An application can go on without a validator, or an option of an index.
  if (unknown.length > 0 && !name.startsWith("create")) throw notSimulated(`the option ${unknown} of ${name}`)
  const warning = unknown.length > 0 && `not simulated: ${unknown} has no effect on ${collection}`
  if (warning) host.log?.(warning)
  return {
    ...command(new Collection(host, String(request.$db), String(collection)), request, host),
    ...(warning && { warning }),
  }
}
