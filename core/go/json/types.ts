import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import { atLeast } from "../../api-version.ts"
import { type Answer, type ApiError, apiError, refuse } from "../../errors.ts"
import { base64Error } from "../base64.ts"
import { Numeral } from "./parse.ts"

/**
 * Types of the Engine API, read as Go's encoding/json reads them: member names match in any case, null counts as
 * absent, and integers must be written as integers. The result has only the members that Go would print again. The
 * tables of members follow moby's api/types.
 */
export interface GoType<A> {
  /** The type's name in errors: "uint64", "mount.Type". */
  readonly name: string
  /** Reads a JSON value. Returns undefined if it counts as absent, and throws `Unlike` for a value of another type. */
  readonly read: (value: unknown, path: JsonPath) => A | undefined
  /** Go's zero value. */
  readonly zero: unknown
  readonly shape: Shape
  /** Whether the member is kept when its value is empty. Without this, an empty member is left out. */
  readonly kept?: boolean
  /** Whether the member is always present, with its zero value if the client sent none. */
  readonly printed?: boolean
  /** Whether only the cluster writes the member, so that no client can set it. */
  readonly own?: boolean
  /** Whether a spec with an empty value differs from one without the member. */
  readonly explicit?: boolean
  /** The API level that introduced the member. */
  readonly since?: string
}

/** The structure of a type, from which schemas, print order and conversions are derived. */
export type Shape =
  | { readonly of: "text" | "number" | "bool" | "texts" }
  | { readonly of: "words"; readonly words: ReadonlyArray<string> }
  | { readonly of: "list"; readonly item: GoType<unknown> }
  | { readonly of: "struct"; readonly members: Members }

/** A member that every object has. */
export interface Always<A> extends GoType<A> {
  readonly always: true
}

export type TypeOf<T> = T extends GoType<infer A> ? A : never

export type Members = Readonly<Record<string, GoType<unknown>>>

type StructOf<M extends Members> = {
  readonly [K in keyof M as M[K] extends Always<unknown> ? K : never]: TypeOf<M[K]>
} & {
  readonly [K in keyof M as M[K] extends Always<unknown> ? never : K]?: TypeOf<M[K]>
}

/** A struct, with the types of its members in Go's order. */
export interface GoStruct<M extends Members> extends GoType<StructOf<M>> {
  readonly members: M
}

/** The state of reading one body. */
interface Reading {
  /** The API level of the client. */
  readonly level: string
  /** The first error about a value that has the right type, but is not allowed. */
  refusal?: ApiError
  /** Paths of members that no type knows. */
  readonly unknown: Array<string>
}

/** The path of a value in a body. */
class JsonPath {
  readonly reading: Reading
  readonly key: string | number
  readonly above: JsonPath | undefined

  constructor(reading: Reading, key: string | number, above?: JsonPath) {
    this.reading = reading
    this.key = key
    this.above = above
  }

  at(key: string | number): JsonPath {
    return new JsonPath(this.reading, key, this)
  }

  get text(): string {
    return this.above ? `${this.above.text}.${this.key}` : String(this.key)
  }
}

class Unlike {
  readonly words: string
  constructor(words: string) {
    this.words = words
  }
}

/** A decoded body, and the paths of its unknown members. */
export interface Read<A> {
  readonly value: A
  readonly unknown: ReadonlyArray<string>
}

/** Reads a whole body. An error has status 400 and Go's wording. */
export function readAs<A>(type: GoType<A>, value: unknown, level: string): Answer<Read<A>> {
  const reading: Reading = { level, unknown: [] }
  try {
    const read = type.read(value ?? type.zero, new JsonPath(reading, type.name.replace(/^.*\./, "")))
    if (reading.refusal) return Result.fail(reading.refusal)
    return read === undefined ? refuse(400, "invalid JSON") : Result.succeed({ value: read, unknown: reading.unknown })
  } catch (error) {
    if (error instanceof Unlike) return refuse(400, `invalid JSON: json: cannot unmarshal ${error.words}`)
    throw error
  }
}

function unlike(value: unknown, name: string, path: JsonPath, more = ""): never {
  const field = typeof path.key === "number" ? "" : "Go struct field "
  const where = path.above ? `${field}${path.text}` : "Go value"
  throw new Unlike(`${kindOf(value)}${more && ` ${more}`} into ${where} of type ${name}`)
}

function kindOf(value: unknown): string {
  if (Array.isArray(value)) return "array"
  if (value instanceof Numeral) return "number"
  return typeof value === "boolean" ? "bool" : typeof value
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Predicate.isObject(value) && !Array.isArray(value) && !(value instanceof Numeral)

export const textOf = (name: string): GoType<string> => ({
  name,
  zero: "",
  shape: { of: "text" },
  read: (value, path) => (typeof value === "string" ? value : unlike(value, name, path)),
})

export const text = textOf("string")

export const bool: GoType<boolean> = {
  name: "bool",
  zero: false,
  shape: { of: "bool" },
  read: (value, path) => (typeof value === "boolean" ? value : unlike(value, "bool", path)),
}

/** An integer type. Values beyond 2^53 lose their last digits, which no spec needs. */
const integer = (name: string, min: number, end: number): GoType<number> => ({
  name,
  zero: 0,
  shape: { of: "number" },
  read: (value, path) => {
    const written = value instanceof Numeral ? value.text : value
    if (typeof written !== "number" && !(value instanceof Numeral)) return unlike(value, name, path)
    const number = Number(written)
    const whole = typeof written === "number" ? Number.isInteger(number) : /^-?\d+$/.test(String(written))
    return whole && number >= min && number < end ? number : unlike(value, name, path, String(written))
  },
})

export const uint64 = integer("uint64", 0, 2 ** 64)
export const uint32 = integer("uint32", 0, 2 ** 32)
export const int64 = integer("int64", -(2 ** 63), 2 ** 63)
export const int = integer("int", -(2 ** 63), 2 ** 63)
export const duration = integer("time.Duration", -(2 ** 63), 2 ** 63)
export const fileMode = integer("fs.FileMode", 0, 2 ** 32)

export const float32: GoType<number> = {
  name: "float32",
  zero: 0,
  shape: { of: "number" },
  read: (value, path) => {
    if (typeof value !== "number" && !(value instanceof Numeral)) return unlike(value, "float32", path)
    const number = Number(value instanceof Numeral ? value.text : value)
    return Number.isFinite(Math.fround(number)) ? number : unlike(value, "float32", path, String(number))
  },
}

/** Go's []byte: a base64 string, or a list of numbers. */
export const bytes: GoType<string> = {
  name: "[]uint8",
  zero: "",
  shape: { of: "text" },
  read: (value, path) => {
    if (Array.isArray(value)) return Buffer.from(listOf(uint8).read(value, path) ?? []).toString("base64")
    if (typeof value !== "string") return unlike(value, "[]uint8", path)
    const digits = value.replace(/[\r\n]/g, "")
    const wrong = base64Error(digits)
    return wrong === undefined ? digits : unlike(value, `[]uint8: illegal base64 data at input byte ${wrong}`, path)
  },
}

const uint8 = integer("uint8", 0, 256)

/**
 * A type for one of a few words, case-insensitive with `anyCase`. Other words are refused if there is a `refusal`, and
 * otherwise count as absent.
 */
export const word = <const W extends string>(
  name: string,
  words: ReadonlyArray<W>,
  options: {
    readonly anyCase?: boolean
    readonly refusal?: (given: string) => string
    /** Whether an empty word is refused like an unknown one. */
    readonly needed?: boolean
    /** The word to use in place of an empty or unknown one. */
    readonly usual?: W
  } = {},
): GoType<W> => ({
  name,
  zero: "",
  shape: { of: "words", words },
  read: (value, path) => {
    if (typeof value !== "string") return unlike(value, name, path)
    const { anyCase, refusal, needed, usual } = options
    const found = words.find((one) => one === (anyCase ? value.toLowerCase() : value))
    if (found === undefined && (value !== "" || needed) && refusal) {
      path.reading.refusal ??= apiError(400, refusal(value))
    }
    return found ?? usual
  },
})

/** A list type. Pass "*" as `of` if Go's items are pointers. */
export const listOf = <A>(item: GoType<A>, of: "" | "*" = ""): GoType<ReadonlyArray<A>> => {
  const name = `[]${of}${item.name}`
  return {
    name,
    zero: [],
    shape: { of: "list", item },
    read: (value, path) => {
      if (!Array.isArray(value)) return unlike(value, name, path)
      const items: Array<A> = []
      for (const [i, one] of value.entries()) {
        const read = item.read(one ?? item.zero, path.at(i))
        if (read !== undefined) items.push(read)
      }
      return items
    },
  }
}

/** A map of strings, whose keys the client chooses. */
export const texts: GoType<Readonly<Record<string, string>>> = {
  name: "map[string]string",
  zero: {},
  shape: { of: "texts" },
  read: (value, path) => {
    if (!isObject(value)) return unlike(value, "map[string]string", path)
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [key, text.read(one ?? "", path.at(key)) ?? ""]),
    )
  },
}

/** The most unknown members that are reported. */
const unknown_max = 10

export function struct<M extends Members>(name: string, members: M): GoStruct<M> {
  const sayable = Object.keys(members).filter((member) => !members[member]?.own)
  const names = new Map(sayable.map((member) => [member.toLowerCase(), member]))
  return {
    name,
    zero: {},
    shape: { of: "struct", members },
    members,
    read: (value, path) => {
      if (!isObject(value)) return unlike(value, name, path)
      const given = new Map<string, unknown>()
      for (const [key, one] of Object.entries(value)) {
        const member = names.get(key.toLowerCase())
        const { unknown } = path.reading
        if (member !== undefined) given.set(member, one === null ? undefined : members[member]?.read(one, path.at(key)))
        else if (unknown.length < unknown_max) unknown.push(path.at(key).text)
      }
      const read = Object.entries(members).flatMap(([member, type]) => {
        const one = given.get(member) ?? (type.printed ? type.read(type.zero, path.at(member)) : undefined)
        return one === undefined || (!type.kept && isEmpty(one)) ? [] : [[member, one]]
      })
      // The entries are those of M, each read by its own type.
      return Object.fromEntries(read) as StructOf<M>
    },
  }
}

/** Whether omitempty leaves a value out. */
export const isEmpty = (value: unknown): boolean =>
  !value || (typeof value === "object" && Object.keys(value).length === 0)

/** A pointer member, which distinguishes an absent value from an empty one. */
export const pointer = <A>(type: GoType<A>): GoType<A> => ({ ...type, kept: true })

/**
 * Marks a member for which an empty value differs from an absent one, which means a default. An update that only adds
 * the member, empty, restarts tasks (seen on Docker 28.5).
 */
export const explicit = <A>(type: GoType<A>): GoType<A> => ({ ...type, explicit: true })

/** A member without omitempty: it is always present after reading. Its TypeScript type is still optional. */
export const printed = <A>(type: GoType<A>): GoType<A> => ({ ...type, kept: true, printed: true })

/** A member without omitempty that the TypeScript type requires, too. */
export const always = <A>(type: GoType<A>): Always<A> => ({ ...printed(type), always: true })

/** A member that only the cluster itself writes, and that the API does not have. */
export const own = <A>(type: GoType<A>): GoType<A> => ({ ...type, own: true })

/** Lets a word be stored as any string. Only requests are checked against the known words. */
export const open = (type: GoType<string>): GoType<string> => ({ ...type, shape: text.shape })

/** Makes the error message for a word that is refused. */
export const invalid =
  (what: string) =>
  (given: string): string =>
    `invalid ${what}: "${given}"`

/**
 * A member that exists only from this API level on. For older clients it is dropped, or refused if there is a
 * `refusal`.
 */
export const since = <A>(
  level: string,
  type: GoType<A> & { readonly always?: never },
  refusal?: (level: string) => string,
): GoType<A> => ({
  ...type,
  since: level,
  read: (value, path) => {
    const read = type.read(value, path)
    const { reading } = path
    if (atLeast(reading.level, level)) return read
    if (refusal) reading.refusal ??= apiError(400, refusal(reading.level))
    return undefined
  },
})

/**
 * Applies the engine's conversion for Swarm after reading. `change` returns the value to keep, undefined to drop it, or
 * an error.
 */
export const made = <A>(type: GoType<A>, change: (value: A) => A | ApiError | undefined): GoType<A> => ({
  ...type,
  read: (value, path) => {
    const read = type.read(value, path)
    const after = read === undefined ? undefined : change(read)
    if (!Predicate.isTagged(after, "ApiError")) return after
    path.reading.refusal ??= after
    return undefined
  },
})

/** A member that engines read and never pass on to Swarm. */
export const ignored = <A>(type: GoType<A>): GoType<A> => made(type, () => undefined)
