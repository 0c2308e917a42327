import type { AppHost } from "../../../machine/engine/application.ts"
import { SystemError } from "../../../machine/files/error.ts"
import { type Document, documentOf, listOf, MongoError, notSimulated } from "./bson.ts"
import { afterStage, isSame, matches, projected, sorted, updated, valueAt } from "./query.ts"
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
    return sorted(
      this.documents.filter((one) => matches(one, filter)),
      order,
    )
  }

  /** What an update adds that has found nothing. */
  upserted(filter: unknown, update: unknown): Document {
    const equal = Object.entries(documentOf(filter)).filter(
      ([path, value]) => !/"\$(?!oid|date)/.test(JSON.stringify([path, value])),
    )
    const $oid =
      Math.floor(this.#host.now).toString(16).padEnd(16, "0") + this.documents.length.toString(16).padStart(8, "0")
    return updated({ _id: { $oid }, ...Object.fromEntries(equal) }, update, true)
  }

  /** Errors: MongoError, if a key would be there twice. */
  save(documents: ReadonlyArray<Document>): void {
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

const aggregate: Command = ({ name, documents }, { pipeline, $db }) =>
  cursor(`${$db}.${name}`, listOf(pipeline).reduce(afterStage, documents))

function update(collection: Collection, { updates }: Document): Document {
  const upserted: Array<Document> = []
  let [n, nModified] = [0, 0]
  for (const [index, { q, u, multi, upsert }] of listOf(updates).map(documentOf).entries()) {
    const found = new Map(
      collection
        .find(q)
        .slice(0, multi ? undefined : 1)
        .map((one) => [one, updated(one, u, false)]),
    )
    const added = found.size === 0 && upsert ? [collection.upserted(q, u)] : []
    collection.save([...collection.documents.map((one) => found.get(one) ?? one), ...added])
    n += found.size + added.length
    nModified += [...found].filter(([before, after]) => !isSame(before, after)).length
    upserted.push(...added.map(({ _id }) => ({ index, _id })))
  }
  return { n, nModified, ...(upserted.length > 0 && { upserted }) }
}

const findAndModify: Command = (collection, { query, sort, update: change, remove, upsert, fields, new: wantsNew }) => {
  const [before] = collection.find(query, sort)
  const after = remove
    ? []
    : before
      ? [updated(before, change, false)]
      : upsert
        ? [collection.upserted(query, change)]
        : []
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
  [...new Set(names)].filter((name) => !name.startsWith("system.")).map((name) => ({ name }))

const commands: ReadonlyMap<string, Command> = new Map(
  Object.entries<Command>({
    ...{ aggregate, update, findAndModify, create: () => ({}) },
    find(collection, { filter, sort, skip, limit, projection, $db }, host) {
      const pipeline = [
        { $match: filter },
        { $sort: sort },
        { $skip: skip },
        { $limit: limit },
        { $project: projection },
      ]
      return aggregate(collection, { pipeline, $db }, host)
    },
    createUser(_, { createUser: user, pwd, $db }, host) {
      const users = new Collection(host, String($db), "system.users")
      if (users.find({ user }).length > 0) throw new MongoError(51_003, `User "${user}@${$db}" already exists`)
      users.save([...users.documents, { user, pwd }])
      return {}
    },
    count: (collection, { query }) => ({ n: collection.find(query).length }),
    insert(collection, { documents }) {
      collection.save([...collection.documents, ...listOf(documents).map(documentOf)])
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
      const isNew = ({ name, unique, sparse }: Document) => unique && !sparse && indexes.find({ name }).length === 0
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
      return cursor(
        `${$db}.$cmd.listCollections`,
        namesOf(names).filter((one) => matches(one, filter)),
      )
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
export function replyOf(run: () => Document): Document {
  try {
    return { ...run(), ok: 1 }
  } catch (error) {
    // A full disk, a document that is too deep, a wrong pattern.
    const isOther = error instanceof SystemError || error instanceof RangeError || error instanceof SyntaxError
    if (!(error instanceof MongoError || isOther)) throw error
    return { ok: 0, errmsg: error.message, code: error instanceof MongoError ? error.code : 8 }
  }
}

/** A command on documents, which its first member names. Errors: MongoError. */
export function runCommand(host: AppHost, request: Document): Document {
  const [[name, collection] = [""]] = Object.entries(request)
  const command = commands.get(name)
  if (command === undefined || request.startTransaction)
    throw notSimulated(command ? "transactions" : `the command ${name}`)
  return command(new Collection(host, String(request.$db), String(collection)), request, host)
}
