/** A value of JSON. Objects are maps, which keep the order of all keys. */
export type Json = null | boolean | number | string | ReadonlyArray<Json> | ReadonlyMap<string, Json>

/** What `try` catches. */
export class JqError extends Error {
  readonly value: Json

  constructor(value: Json) {
    super(typeof value === "string" ? value : format(value))
    this.value = value
  }
}

export const isList = (value: Json): value is ReadonlyArray<Json> => Array.isArray(value)
export const isObject = (value: Json): value is ReadonlyMap<string, Json> => value instanceof Map
export const isTrue = (value: Json): boolean => value !== null && value !== false

export const typeOf = (value: Json): string => (value === null ? "null" : isList(value) ? "array" : typeof value)

export const described = (value: Json): string =>
  `${typeOf(value)} (${format(value).replace(/(?<=^.{11}).{4,}/s, "...")})`

export const asText = (value: Json): string => (typeof value === "string" ? value : format(value))

export function entriesOf(value: Json): ReadonlyArray<readonly [number | string, Json]> {
  if (isList(value) || isObject(value)) return [...value.entries()]
  throw new JqError(`Cannot iterate over ${described(value)}`)
}

export const membersOf = (value: Json): ReadonlyArray<Json> => entriesOf(value).map(([, member]) => member)

const ranks = ["null", "boolean", "number", "string", "array", "object"]

export function compare(a: Json, b: Json): number {
  if (isObject(a) && isObject(b)) {
    const sorted = (map: typeof a): Json => [
      [...map.keys()].sort(),
      [...map.keys()].sort().map((key) => map.get(key) ?? null),
    ]
    return compare(sorted(a), sorted(b))
  }
  if (isList(a) && isList(b))
    return (
      a.slice(0, b.length).reduce<number>((order, one, at) => order || compare(one, b[at] ?? null), 0) ||
      a.length - b.length
    )
  return (
    ranks.indexOf(typeOf(a)) - ranks.indexOf(typeOf(b)) || (a === b || a === null || b === null ? 0 : a < b ? -1 : 1)
  )
}

export function memberAt(value: Json, key: Json): Json {
  if (value === null) return null
  if (isObject(value) && typeof key === "string") return value.get(key) ?? null
  if (isList(value) && typeof key === "number") return value.at(key) ?? null
  throw new JqError(`Cannot index ${typeOf(value)} with ${typeof key === "string" ? format(key) : typeOf(key)}`)
}

/** Members of a list, or characters of a text. */
export const length_max = 2 ** 24

/** A copy with another member at a path; undefined removes it. */
export function withMember(value: Json, [key, ...rest]: ReadonlyArray<Json>, member: Json | undefined): Json {
  if (key === undefined) return member ?? null
  const before = memberAt(value, key)
  if (member === undefined && before === null && (rest.length > 0 || value === null)) return value
  const changed = rest.length > 0 ? [withMember(before, rest, member)] : member === undefined ? [] : [member]
  if (typeof key === "string") {
    const map = new Map(isObject(value) ? value : [])
    if (changed[0] === undefined) map.delete(key)
    else map.set(key, changed[0])
    return map
  }
  const list = isList(value) ? value : []
  const at = Number(key) < 0 ? list.length + Number(key) : Number(key)
  if (!(at >= 0 && at < list.length + 100_000)) throw new JqError("Out of bounds array index")
  const gap = Array.from({ length: changed.length * Math.max(0, at - list.length) }, () => null)
  return [...list, ...gap].toSpliced(at, 1, ...changed)
}

/** `step`: the indentation of one level; without it, all is on one line. */
export function format(value: Json, step = "", sorts = false, indent = ""): string {
  if (!isList(value) && !isObject(value)) return JSON.stringify(value)
  const entries = sorts ? entriesOf(value).toSorted(([a], [b]) => compare(a, b)) : entriesOf(value)
  const members = entries.map(
    ([key, member]) =>
      `${step && `\n${indent}${step}`}${typeof key === "string" ? `${JSON.stringify(key)}:${step && " "}` : ""}${format(member, step, sorts, indent + step)}`,
  )
  const inner = `${members.join(",")}${step && members.length > 0 ? `\n${indent}` : ""}`
  return isList(value) ? `[${inner}]` : `{${inner}}`
}

/** The values of a text, one after the other. Errors: JqError. */
export function* readValues(text: string): Generator<Json> {
  const tokens = /\s*("(?:[^"\\]|\\.)*"|[\w.+-]+|\S|$)/y
  const next = (): string => tokens.exec(text)?.[1] ?? ""
  const wrong = (token: string): JqError => {
    const lines = text.slice(0, tokens.lastIndex).split("\n")
    return new JqError(
      `${token ? "Invalid literal" : "Unfinished JSON term at EOF"} at line ${lines.length}, column ${lines.at(-1)?.length}`,
    )
  }
  function members<A>(end: string, read: (first: string) => A): Array<A> {
    const all: Array<A> = []
    for (let token = next(); all.length > 0 || token !== end; token = next()) {
      all.push(read(token))
      const separator = next()
      if (separator === end) break
      if (separator !== ",") throw wrong(separator)
    }
    return all
  }
  function pair(first: string): [string, Json] {
    const key = value(first)
    if (typeof key !== "string" || next() !== ":") throw wrong(first)
    return [key, value(next())]
  }
  function value(token: string): Json {
    if (token === "[") return members("]", value)
    if (token === "{") return new Map(members("}", pair))
    try {
      return JSON.parse(token)
    } catch {
      throw wrong(token)
    }
  }
  for (let token = next(); token !== ""; token = next()) yield value(token)
}
