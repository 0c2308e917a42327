import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import { atLeast } from "../../api-version.ts"
import { type Answer, type ApiError, apiError, refuse } from "../../errors.ts"
import { base64Error } from "../base64.ts"
import { Numeral } from "./parse.ts"

/**
 * Types of the Engine API as Go's encoding/json reads them: names of members in any case, null for nothing said, integers written as such. What
 * is read has the members that Go would print again and no others. The tables of members follow moby's api/types.
 */
export interface GoType<A> {
  /** The type's name in errors: "uint64", "mount.Type". */
  readonly name: string
  /** Undefined: as if nothing had been said. Throws `Unlike` for a value of another type. */
  readonly read: (value: unknown, path: JsonPath) => A | undefined
  /** Go's zero value. */
  readonly zero: unknown
  readonly shape: Shape
  /** Whether an empty value is printed; those of other members are left out. */
  readonly kept?: boolean
  /** Whether the member is there, whatever was said. */
  readonly printed?: boolean
  /** Whether the member is the cluster's own: no client can say it. */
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
  /** The first refusal of a well-typed value. */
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

/** A body, and the members in it that mean nothing to anybody. */
export interface Read<A> {
  readonly value: A
  readonly unknown: ReadonlyArray<string>
}

/** Reads a whole body. Errors: 400 with Go's words. */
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

/** Bytes in base 64; as a list of numbers they are taken, too. */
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

/** One of a few words, in any case if `anyCase`. Others are refused or, without words for that, taken for nothing said. */
export const word = <const W extends string>(
  name: string,
  words: ReadonlyArray<W>,
  options: {
    readonly anyCase?: boolean
    readonly refusal?: (given: string) => string
    /** Whether an empty word is refused, too. */
    readonly needed?: boolean
    /** The default for an empty word. */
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

/** `of`: "*" for a list of pointers. */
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

/** A map of texts. Its keys are the client's own. */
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

/** A member that tells "nothing said" from an empty value. */
export const pointer = <A>(type: GoType<A>): GoType<A> => ({ ...type, kept: true })

/** A member whose absence means a default. An update that only adds it, empty, restarts tasks (seen on Docker 28.5). */
export const explicit = <A>(type: GoType<A>): GoType<A> => ({ ...type, explicit: true })

/** A member without omitempty: once read it is there, whatever was said. Who makes an object here may leave it out. */
export const printed = <A>(type: GoType<A>): GoType<A> => ({ ...type, kept: true, printed: true })

/** A member without omitempty that the TypeScript type requires, too. */
export const always = <A>(type: GoType<A>): Always<A> => ({ ...printed(type), always: true })

/** A member that only the cluster itself writes, and that the API does not have. */
export const own = <A>(type: GoType<A>): GoType<A> => ({ ...type, own: true })

/** A word that is stored as any text: only requests are checked against the known ones. */
export const open = (type: GoType<string>): GoType<string> => ({ ...type, shape: text.shape })

/** For a word that is refused. */
export const invalid =
  (what: string) =>
  (given: string): string =>
    `invalid ${what}: "${given}"`

/** A member that clients below an API level cannot mean. It is left out, or refused. */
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

/** A type with the engine's conversion for Swarm, which returns another value, nothing, or a refusal. */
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
