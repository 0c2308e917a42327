// Filters, orders and updates of MongoDB's documents.
import { type Document, documentOf, listOf, notSimulated } from "./bson.ts"

export const valueAt = (document: unknown, path: string): unknown =>
  path.split(".").reduce((value, name) => Object.getOwnPropertyDescriptor(documentOf(value), name)?.value, document)

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a ?? null) === JSON.stringify(b ?? null)

function compare(a: unknown, b: unknown): number {
  const [left, right] = [a, b].map((value) => documentOf(value).$date ?? documentOf(value).$oid ?? value ?? -Infinity)
  if (typeof left !== typeof right) return Number.NaN
  return typeof left === "number"
    ? left - Number(right) || 0
    : Number(String(left) > String(right)) - Number(String(left) < String(right))
}

/** Patterns that are a plain text, perhaps with anchors: others could take any time. */
function isLike(value: unknown, { $regex, $options }: Document): boolean {
  const inner = documentOf($regex)
  if (inner.$regex !== undefined) return isLike(value, { ...inner, $options: $options ?? inner.$options })
  if (/[*+?{]/.test(String($regex).replace(/^\.\*|\.\*$/g, ""))) throw notSimulated("patterns with repetitions")
  return typeof value === "string" && new RegExp(String($regex), String($options).includes("i") ? "i" : "").test(value)
}

function satisfies(value: unknown, condition: unknown): boolean {
  const some = (test: (one: unknown) => boolean): boolean => [value, ...listOf(value)].some(test)
  const operators = Object.entries(documentOf(condition)).filter(([name]) =>
    /^\$(?!oid|date|binary|options)/.test(name),
  )
  if (operators.length === 0) return some((one) => isSame(one, condition))
  return operators.every(([name, operand]) => {
    const ordered = (test: (order: number) => boolean) =>
      some((one) => one !== undefined && test(compare(one, operand)))
    const tests: Readonly<Record<string, () => boolean>> = {
      $eq: () => satisfies(value, operand),
      $ne: () => !satisfies(value, operand),
      $not: () => !satisfies(value, operand),
      $gt: () => ordered((order) => order > 0),
      $gte: () => ordered((order) => order >= 0),
      $lt: () => ordered((order) => order < 0),
      $lte: () => ordered((order) => order <= 0),
      $in: () => listOf(operand).some((one) => satisfies(value, one)),
      $nin: () => !listOf(operand).some((one) => satisfies(value, one)),
      $exists: () => (value !== undefined) === Boolean(operand),
      $regex: () => some((one) => isLike(one, documentOf(condition))),
    }
    if (tests[name] === undefined) throw notSimulated(name)
    return tests[name]()
  })
}

export const matches = (document: Document, filter: unknown): boolean =>
  Object.entries(documentOf(filter)).every(([path, condition]) => {
    if (path === "$and") return listOf(condition).every((one) => matches(document, one))
    if (path === "$or") return listOf(condition).some((one) => matches(document, one))
    if (path.startsWith("$")) throw notSimulated(path)
    return satisfies(valueAt(document, path), condition)
  })

export const sorted = (documents: ReadonlyArray<Document>, order: unknown): ReadonlyArray<Document> =>
  documents.toSorted((a, b) =>
    Object.entries(documentOf(order)).reduce(
      (found, [path, sign]) => found || Number(sign) * compare(valueAt(a, path), valueAt(b, path)) || 0,
      0,
    ),
  )

/** Only whole members are left out or kept. */
export function projected(document: Document, projection: unknown): Document {
  const wishes = new Map(Object.entries(documentOf(projection)))
  if ([...wishes].some(([path, wish]) => path.includes(".") || !/number|boolean/.test(typeof wish)))
    throw notSimulated("this projection")
  const keepsOthers = ![...wishes.values()].some(Boolean)
  return Object.fromEntries(
    Object.entries(document).filter(([name]) => wishes.get(name) ?? (keepsOthers || name === "_id")),
  )
}

/** Undefined takes the member away. */
function withValue(document: Document, [name = "", ...below]: ReadonlyArray<string>, value: unknown): Document {
  if (below.length > 0 && Array.isArray(document[name])) throw notSimulated("an update within an array")
  const next = below.length > 0 ? withValue(documentOf(document[name]), below, value) : value
  return Object.fromEntries(Object.entries({ ...document, [name]: next }).filter(([, one]) => one !== undefined))
}

const itemsOf = (operand: unknown): ReadonlyArray<unknown> => listOf(documentOf(operand).$each ?? [operand])

const changes: Readonly<Record<string, (before: unknown, operand: unknown, isNew: boolean) => unknown>> = {
  $set: (_, operand) => operand,
  $setOnInsert: (before, operand, isNew) => (isNew ? operand : before),
  $unset: () => undefined,
  $inc: (before, operand) => Number(before ?? 0) + Number(operand),
  $push: (before, operand) => [...listOf(before), ...itemsOf(operand)],
  $addToSet: (before, operand) => [...listOf(before), ...itemsOf(operand).filter((one) => !satisfies(before, one))],
  $pull: (before, operand) =>
    listOf(before).filter((one) =>
      /^[^$]/.test(Object.keys(documentOf(operand))[0] ?? "")
        ? !matches(documentOf(one), operand)
        : !satisfies(one, operand),
    ),
}

export function updated(document: Document, update: unknown, isNew: boolean): Document {
  const steps = Object.entries(documentOf(update))
  if (Array.isArray(update)) throw notSimulated("an update with a pipeline")
  if (!steps.some(([name]) => name.startsWith("$"))) return { _id: document._id, ...documentOf(update) }
  let result = document
  for (const [name, members] of steps) {
    const change = name.startsWith("$") ? changes[name] : undefined
    if (change === undefined) throw notSimulated(name)
    for (const [path, operand] of Object.entries(documentOf(members)))
      result = withValue(result, path.split("."), change(valueAt(result, path), operand, isNew))
  }
  return result
}

/** Groups with sums. */
function grouped(documents: ReadonlyArray<Document>, { _id, ...sums }: Document): ReadonlyArray<Document> {
  const of = (document: Document, term: unknown): unknown => {
    if (typeof term === "object" && term !== null) throw notSimulated("this expression in $group")
    return typeof term === "string" && term.startsWith("$") ? valueAt(document, term.slice(1)) : term
  }
  const groups = new Map<string, Document>()
  for (const document of documents) {
    const key = of(document, _id) ?? null
    const before = groups.get(JSON.stringify(key)) ?? {}
    const totals = Object.entries(sums).map(([name, sum]) => [
      name,
      Number(before[name] ?? 0) + (Number(of(document, documentOf(sum).$sum ?? sum)) || 0),
    ])
    groups.set(JSON.stringify(key), { _id: key, ...Object.fromEntries(totals) })
  }
  return [...groups.values()]
}

/** One stage of an aggregation. */
export function afterStage(documents: ReadonlyArray<Document>, stage: unknown): ReadonlyArray<Document> {
  const [[name, operand] = [""]] = Object.entries(documentOf(stage))
  if (name === "$match") return documents.filter((one) => matches(one, operand))
  if (name === "$sort") return sorted(documents, operand)
  if (name === "$skip") return documents.slice(Number(operand ?? 0))
  if (name === "$limit") return documents.slice(0, Math.abs(Number(operand)) || undefined)
  if (name === "$project") return documents.map((one) => projected(one, operand))
  if (name === "$group") return grouped(documents, documentOf(operand))
  throw notSimulated(name)
}
