// Filters, pipelines and updates of MongoDB's documents. mingo runs them.
import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { type Document, documentOf, listOf, MongoError, notSimulated } from "./bson.ts"
import { loadMingo } from "./load-mingo.ts"

type Native = Record<string, unknown>

export const valueAt = (document: unknown, path: string): unknown =>
  path.split(".").reduce((value, name) => Object.getOwnPropertyDescriptor(documentOf(value), name)?.value, document)

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a ?? null) === JSON.stringify(b ?? null)

/** An ObjectId or binary data. mingo compares such objects by their text. */
class Opaque {
  readonly stored: Document

  constructor(stored: Document) {
    this.stored = stored
  }

  toString(): string {
    return String(this.stored.$oid ?? this.stored.$binary)
  }
}

const mapMembers = (value: object, convert: (one: unknown) => unknown): unknown =>
  Array.isArray(value)
    ? value.map(convert)
    : Object.fromEntries(Object.entries(value).map(([name, one]) => [name, convert(one)]))

function toNative(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return typeof value === "string" ? textOf(value) : value
  const { $oid, $binary, $date, $regex, $options = "", ...others } = documentOf(value)
  if ($oid !== undefined || $binary !== undefined) return new Opaque(documentOf(value))
  if (typeof $regex === "string" && Object.keys(others).length === 0)
    return new RegExp(textOf($regex), String($options))
  return typeof $date === "number" ? new Date($date) : mapMembers(value, toNative)
}

function toStored(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return typeof value === "string" ? bytesOf(value) : value
  if (value instanceof RegExp) return { $regex: bytesOf(value.source), $options: value.flags }
  return value instanceof Opaque
    ? value.stored
    : value instanceof Date
      ? { $date: value.getTime() }
      : mapMembers(value, toStored)
}

const native = (value: unknown): Native => ({ ...documentOf(toNative(value)) })

/** They would read the host's clock, random numbers or time zone, run JavaScript outside the container, or write. */
const beyond =
  /"(\$(rand|sample|sampleRate|where|function|accumulator|out|merge|range|densify|currentDate)(?=":)|\$\$(NOW|CLUSTER_TIME))/

/** What mingo rejects may be right for MongoDB. Errors: MongoError. */
function withMingo<A>(request: unknown, run: (mingo: ReturnType<typeof loadMingo>) => A): A {
  const [, operator] = beyond.exec(JSON.stringify(request ?? null)) ?? []
  if (operator) throw notSimulated(operator)
  const mingo = loadMingo()
  try {
    return run(mingo)
  } catch (error) {
    throw error instanceof MongoError ? error : notSimulated(`this request (or it is wrong): ${bytesOf(String(error))}`)
  }
}

/** The same objects, so that a caller can replace or remove them. */
export function found(documents: ReadonlyArray<Document>, filter: unknown, order?: unknown): ReadonlyArray<Document> {
  const isSorted = Object.keys(documentOf(order)).length > 0
  if (!isSorted && Object.keys(documentOf(filter)).length === 0) return documents
  const originals = new Map<unknown, Document>(documents.map((one) => [native(one), one]))
  const stages = [{ $match: native(filter) }, ...(isSorted ? [{ $sort: native(order) }] : [])]
  const all = withMingo(filter, ({ aggregate }) => aggregate([...originals.keys()] as Array<Native>, stages))
  return all.map((one) => originals.get(one) ?? {})
}

/** `filter`: for the positional operator. */
export function projected(document: Document, projection: unknown, filter?: unknown): Document {
  if (Object.keys(documentOf(projection)).length === 0) return document
  const [result] = withMingo(projection, ({ find }) =>
    find([native(document)], native(filter), native(projection)).all(),
  )
  // Members keep the order that they have in the document.
  const names = Object.keys({ ...document, ...result }).filter((name) => result?.[name] !== undefined)
  return Object.fromEntries(names.map((name) => [name, toStored(result?.[name])]))
}

export function aggregated(
  documents: ReadonlyArray<Document>,
  pipeline: unknown,
  collection: (name: string) => ReadonlyArray<Document>,
): ReadonlyArray<Document> {
  const options = { collectionResolver: (name: string) => collection(name).map(native) }
  const all = withMingo(pipeline, ({ aggregate }) =>
    aggregate(documents.map(native), listOf(pipeline).map(native), options),
  )
  return all.map((one) => documentOf(toStored("_id" in one ? { _id: one._id, ...one } : one)))
}

/** `filter`: what has found the document; none for one that is being inserted. */
export function updated(document: Document, update: unknown, filter?: unknown): Document {
  const { $setOnInsert, $set, ...others } = documentOf(update)
  if (Array.isArray(update)) return aggregated([document], update, () => [])[0] ?? document
  if (!Object.keys(documentOf(update)).some((name) => name.startsWith("$"))) return { _id: document._id, ...others }
  // mingo passes over a member of the wrong type.
  const has = (changes: unknown, test: (value: unknown) => boolean): boolean =>
    Object.keys(documentOf(changes)).some((path) => !test(valueAt(document, path)))
  if (has(others.$inc ?? others.$mul, (value) => typeof (value ?? 0) === "number"))
    throw new MongoError(14, "Cannot apply $inc or $mul to a value of non-numeric type")
  if (has(others.$push ?? others.$addToSet, (value) => Array.isArray(value ?? [])))
    throw new MongoError(2, "The field must be an array")
  if (has(others.$push, Array.isArray) && /"\$(sort|slice)"/.test(JSON.stringify(others.$push)))
    throw notSimulated("$sort and $slice for an array that is not there yet")
  const { _id = document._id, ...values } = { ...documentOf(!filter && $setOnInsert), ...documentOf($set) }
  if (filter && !isSame(_id, document._id)) throw new MongoError(66, "The field '_id' is immutable")
  const all = [native({ ...document, _id })]
  withMingo(update, ({ updateOne }) => updateOne(all, native(filter), native({ $set: values, ...others })))
  return documentOf(toStored(all[0]))
}
