import * as Result from "effect/Result"
import { formatDuration, parseDuration } from "../../core/go/duration.ts"
import { parseSize } from "../../core/go/units.ts"
import { splitWords } from "../../core/go/words.ts"
import type { Lines, OptionalTexts, Texts, Whole } from "../decoder.ts"
import { type Decoder, failDecoding, fieldOf, orNone, unconvertible } from "../decoder.ts"
import { Float, isNull, mappingOf, type Node } from "../document.ts"
import { integerScalar } from "../parse/scalar.ts"
import { scalarText } from "../scalar-text.ts"

export const textOf = (node: Node): string =>
  node.kind === "scalar" && node.value !== null ? scalarText(node.value) : ""

export const text: Decoder<string> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  if (node.kind !== "scalar" || typeof node.value !== "string") return unconvertible(cursor, "string")
  return node.value === "" ? undefined : node.value
}

const flag: Decoder<boolean> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  return node.kind === "scalar" && typeof node.value === "boolean" ? node.value : unconvertible(cursor, "bool")
}

/** Decoder for a boolean; false is undefined. */
export const boolean: Decoder<boolean> = (cursor) => flag(cursor) || undefined
/** Decoder for a boolean that distinguishes false from missing. */
export const givenBoolean: Decoder<boolean> = flag

const whole: Decoder<bigint> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  const value = node.kind === "scalar" ? node.value : undefined
  if (typeof value === "bigint") return value
  if (typeof value === "number") return BigInt(value)
  return value instanceof Float ? BigInt(Math.trunc(value.value)) : unconvertible(cursor, "int")
}

const exact = (value: bigint | undefined): Whole | undefined => (value === undefined ? undefined : integerScalar(value))

/** Decoder for an unsigned number that distinguishes 0 from missing (a pointer in Go). */
export const givenUnsigned: Decoder<Whole> = (cursor) => {
  const value = whole(cursor)
  if (value !== undefined && value < 0n) {
    return failDecoding(cursor, `cannot parse '${cursor.name}', ${value} overflows uint`)
  }
  return exact(value)
}
export const unsigned: Decoder<Whole> = (cursor) => givenUnsigned(cursor) || undefined
export const signed: Decoder<Whole> = (cursor) => exact(whole(cursor)) || undefined

/** Decoder for an unsigned 32-bit number. Like in Docker, larger values wrap around. */
export const givenUnsigned32: Decoder<number> = (cursor) => {
  const value = givenUnsigned(cursor)
  return value === undefined ? undefined : Number(BigInt.asUintN(32, BigInt(value)))
}
export const unsigned32: Decoder<number> = (cursor) => givenUnsigned32(cursor) || undefined

/** Decoder for a value that Docker stores as a 32-bit float. One that rounds to 0 is undefined. */
export const ratio: Decoder<number> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  const value = node.kind === "scalar" ? node.value : undefined
  if (value instanceof Float) return Math.fround(value.value) === 0 ? undefined : value.value
  return typeof value === "number" || typeof value === "bigint"
    ? Number(value) || undefined
    : unconvertible(cursor, "float32")
}

/** Decoder for a duration that distinguishes 0 from missing (a pointer in Go). */
export const givenDuration: Decoder<string> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  if (node.kind !== "scalar" || typeof node.value !== "string") return unconvertible(cursor, "Duration")
  const ns = parseDuration(node.value)
  if (Result.isSuccess(ns)) return formatDuration(ns.success)
  return failDecoding(cursor, `error decoding '${cursor.name}': ${ns.failure}`)
}
export const duration: Decoder<string> = (cursor) => {
  const given = givenDuration(cursor)
  return given === "0s" ? undefined : given
}

export const bytes: Decoder<string> = (cursor) => {
  if (isNull(cursor.node)) return undefined
  const size = parseSize(textOf(cursor.node))
  if (Result.isFailure(size)) return failDecoding(cursor, `error decoding '${cursor.name}': ${size.failure}`)
  return size.success === 0n ? undefined : String(size.success)
}

/** Decoder for a list of texts. Other scalars are converted. */
export const lines: Decoder<Lines> = ({ node }) =>
  node.kind === "sequence" ? orNone(node.items.map(textOf)) : undefined

export const lineOrLines: Decoder<Lines> = (cursor) =>
  cursor.node.kind === "scalar" && !isNull(cursor.node) ? [textOf(cursor.node)] : lines(cursor)

/** Decoder for a command: a list, or a text that is split into words. */
export const command: Decoder<Lines> = (cursor) => {
  if (cursor.node.kind !== "scalar") return lines(cursor)
  const split = splitWords(textOf(cursor.node))
  if (Result.isFailure(split)) return failDecoding(cursor, `error decoding '${cursor.name}': ${split.failure}`)
  return orNone(split.success)
}

/** Decoder for a health check. A text is run by a shell. */
export const healthTest: Decoder<Lines> = (cursor) =>
  cursor.node.kind === "scalar" ? ["CMD-SHELL", textOf(cursor.node)] : lines(cursor)

const pairs = (node: Node): ReadonlyArray<readonly [string, string | null]> => {
  if (node.kind === "mapping") {
    return [...node.fields].map(([key, { node: value }]) => [key, isNull(value) ? null : textOf(value)])
  }
  if (node.kind !== "sequence") return []
  return node.items.map((child) => {
    const entry = textOf(child)
    const cut = entry.indexOf("=")
    return cut < 0 ? [entry, null] : [entry.slice(0, cut), entry.slice(cut + 1)]
  })
}

const orAbsentMap = <V>(map: ReadonlyMap<string, V>): ReadonlyMap<string, V> | undefined =>
  map.size === 0 ? undefined : map

/** Decoder for `{k: v}` or `[k=v]`. Null values are kept. */
export const optionalTexts: Decoder<OptionalTexts> = ({ node }) => orAbsentMap(new Map(pairs(node)))
/** Decoder for `{k: v}` or `[k=v]`. Null values become "". */
export const texts: Decoder<Texts> = ({ node }) =>
  orAbsentMap(new Map(pairs(node).map(([key, value]) => [key, value ?? ""])))

/** Decodes a mapping of strings. Unlike `texts`, it distinguishes an empty mapping from a missing one. */
export const givenTexts: Decoder<Texts> = (cursor) =>
  texts(cursor) ?? (cursor.node.kind === "mapping" ? new Map() : undefined)

const hostEntry = (entry: string): ReadonlyArray<string> => {
  const cut = entry.includes("=") ? entry.indexOf("=") : entry.indexOf(":")
  if (cut < 0) return []
  const ip = entry.slice(cut + 1)
  const bare = ip.length > 2 && ip.startsWith("[") && ip.endsWith("]") ? ip.slice(1, -1) : ip
  return [`${entry.slice(0, cut)}:${bare}`]
}

/** Decodes `extra_hosts` as `host:ip`, from a list of `host=ip` or `host:ip`, or from a mapping, which is sorted. */
export const hosts: Decoder<Lines> = ({ node }) => {
  if (node.kind === "sequence") return orNone(node.items.flatMap((child) => hostEntry(textOf(child))))
  const given = [...mappingOf(node)].flatMap(([key, { node: value }]) =>
    isNull(value) ? [] : [`${key}:${formattedAsText(value)}`],
  )
  return orNone(given.sort().flatMap(mappedHost))
}

/**
 * Formats a value with Go's %s, as Docker does whatever its type. A number then becomes Go's error text, such as
 * `%!s(int=1)`.
 */
const formattedAsText = (node: Node): string => {
  const text = textOf(node)
  if (node.kind !== "scalar") return text
  if (node.value instanceof Float) return `%!s(float64=${text})`
  return typeof node.value === "number" || typeof node.value === "bigint" ? `%!s(int=${text})` : text
}

/**
 * Normalizes a host from the mapping form. The separator there is the first colon, even if the name has an equals sign.
 */
const mappedHost = (entry: string): ReadonlyArray<string> => {
  const cut = entry.indexOf(":")
  const ip = entry.slice(cut + 1)
  return [`${entry.slice(0, cut)}:${ip.length > 2 && ip.startsWith("[") && ip.endsWith("]") ? ip.slice(1, -1) : ip}`]
}

/**
 * Decoder for a ulimit. As in Docker, a single 0 is printed as `{}`. The schema skips names with capitals, so their
 * values are checked here.
 */
export const ulimit =
  <T>(bothLimits: Decoder<T>): Decoder<Whole | T | Record<string, never>> =>
  (cursor) => {
    const { node } = cursor
    if (node.kind === "mapping") {
      if (fieldOf(node, "soft") !== undefined && fieldOf(node, "hard") !== undefined) return bothLimits(cursor)
      return failDecoding(cursor, `error decoding '${cursor.name}': ulimits need both soft and hard`)
    }
    if (node.kind === "scalar" && typeof node.value === "string") {
      return failDecoding(cursor, `error decoding '${cursor.name}': invalid type string for ulimits`)
    }
    return signed(cursor) ?? {}
  }

/** Decoder for a mapping, or a list of its names. */
export const namesOr =
  <T>(byName: Decoder<ReadonlyMap<string, T>>): Decoder<ReadonlyMap<string, T | null>> =>
  (cursor) =>
    cursor.node.kind === "sequence" ? orAbsentMap(new Map(lines(cursor)?.map((name) => [name, null]))) : byName(cursor)
