import * as Result from "effect/Result"
import { formatDuration, parseDuration } from "../../core/go/duration.ts"
import { parseFloat64, parseInteger } from "../../core/go/strconv.ts"
import { parseSize } from "../../core/go/units.ts"
import type { Lines, OptionalTexts, Texts } from "../decoder.ts"
import { type Cursor, type Decoder, failDecoding, orNone } from "../decoder.ts"
import { Float, isNull, type Node } from "../document.ts"
import { integerScalar } from "../parse/scalar.ts"
import { goText } from "../scalar-text.ts"
import { fieldsOf, itemsOf, textOf } from "./nodes.ts"

/*
 * Decoders for values as the Compose Specification reads them: a string may stand wherever a number or a boolean is
 * meant.
 */

const refuse = (cursor: Cursor, message: string): undefined => failDecoding(cursor, `'${cursor.name}' ${message}`)

export const text: Decoder<string> = ({ node }) => {
  const value = isNull(node) || node.kind !== "scalar" ? "" : goText(node)
  return value === "" ? undefined : value
}

const words: ReadonlyMap<string, boolean> = new Map([
  ...["true", "y", "yes", "on"].map((word) => [word, true] as const),
  ...["false", "n", "no", "off"].map((word) => [word, false] as const),
])

/** Decoder for a boolean that distinguishes false from missing. */
export const givenBoolean: Decoder<boolean> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  if (node.kind === "scalar" && typeof node.value === "boolean") return node.value
  return words.get((textOf(node) ?? "").toLowerCase()) ?? refuse(cursor, `invalid boolean: ${goText(node)}`)
}
export const boolean: Decoder<boolean> = (cursor) => givenBoolean(cursor) || undefined

/** Decoder for a boolean that is true by default. */
export const unlessFalse: Decoder<boolean> = (cursor) => (givenBoolean(cursor) === false ? false : undefined)

export const givenInteger: Decoder<number | bigint> = (cursor) => {
  const { node } = cursor
  if (isNull(node)) return undefined
  const value = node.kind === "scalar" ? node.value : undefined
  if (typeof value === "number" || typeof value === "bigint") return value
  if (value instanceof Float) return Math.trunc(value.value)
  const integer = parseInteger("ParseInt", textOf(node) ?? "")
  return Result.isSuccess(integer) ? integerScalar(integer.success) : refuse(cursor, integer.failure)
}
export const integer: Decoder<number | bigint> = (cursor) => givenInteger(cursor) || undefined

/** Decoder for an unsigned number that distinguishes 0 from missing. Strings are not accepted. */
export const givenUnsigned =
  (bits: 16 | 32 | 64): Decoder<number | bigint> =>
  (cursor) => {
    if (textOf(cursor.node) !== undefined) {
      return refuse(cursor, `expected type 'uint${bits}', got unconvertible type 'string'`)
    }
    const value = givenInteger(cursor)
    if (value === undefined) return undefined
    if (value < 0) return refuse(cursor, `cannot parse value as 'uint${bits}': ${value} overflows uint`)
    return integerScalar(BigInt.asUintN(bits, BigInt(value)))
  }
export const unsigned =
  (bits: 16 | 32 | 64): Decoder<number | bigint> =>
  (cursor) =>
    givenUnsigned(bits)(cursor) || undefined

/** The shortest decimal that is the same 32-bit float. */
const shortest = (value: number): number => {
  for (let digits = 1; digits <= 9; digits++) {
    const rounded = Number(value.toPrecision(digits))
    if (Math.fround(rounded) === Math.fround(value)) return rounded
  }
  return value
}

export const float: Decoder<Float> = (cursor) => {
  const { node } = cursor
  const value = node.kind === "scalar" ? node.value : undefined
  if (value === null || value === undefined) return undefined
  const number =
    typeof value === "string"
      ? parseFloat64(value)
      : Result.succeed(value instanceof Float ? value.value : Number(value))
  if (Result.isFailure(number)) return refuse(cursor, number.failure)
  return number.success === 0 ? undefined : new Float(shortest(number.success))
}

/** Decoder for a size, as bytes in decimal. It distinguishes 0 from missing. */
const givenBytes: Decoder<string> = (cursor) => {
  const { node } = cursor
  // A number with a fraction is not a size, and is ignored.
  if (isNull(node) || (node.kind === "scalar" && node.value instanceof Float)) return undefined
  const given = goText(node).toLowerCase()
  if (/^[+-]?\d+$/.test(given)) return String(BigInt(given.replace("+", "")))
  const size = parseSize(given)
  return Result.isFailure(size) ? refuse(cursor, size.failure) : String(size.success)
}
export const bytes: Decoder<string> = (cursor) => {
  const given = givenBytes(cursor)
  return given === "0" ? undefined : given
}
export const bytesOrZero: Decoder<string> = (cursor) => givenBytes(cursor) ?? "0"

/** Decoder for a duration that distinguishes 0 from missing. */
export const givenDuration: Decoder<string> = (cursor) => {
  if (isNull(cursor.node)) return undefined
  const ns = parseDuration(goText(cursor.node), true)
  return Result.isSuccess(ns) ? formatDuration(ns.success) : refuse(cursor, ns.failure)
}
export const duration: Decoder<string> = (cursor) => {
  const given = givenDuration(cursor)
  return given === "0s" ? undefined : given
}

/** Decoder for a file mode as an octal string. */
export const mode: Decoder<string> = (cursor) => {
  const { node } = cursor
  if (node.kind !== "scalar" || node.value === null) return undefined
  if (typeof node.value === "number") return `0${node.value.toString(8)}`
  if (node.value instanceof Float) return refuse(cursor, "unexpected value type float64 for mode")
  const mode = parseInteger("ParseInt", goText(node), 8)
  return Result.isSuccess(mode) ? `0${mode.success.toString(8)}` : refuse(cursor, mode.failure)
}

export const lines: Decoder<Lines> = ({ node }) => {
  const items = node.kind === "sequence" ? node.items.map(goText) : isNull(node) ? [] : [goText(node)]
  return items.length === 0 ? undefined : items
}

/** The entries of a mapping, or of a list of `k=v`. A name alone has the value null. */
const pairs = (node: Node): ReadonlyArray<readonly [string, string | null]> => {
  if (node.kind === "mapping") {
    return [...fieldsOf(node)].map(([key, field]) => [key, isNull(field.node) ? null : goText(field.node)])
  }
  return itemsOf(node).map((item) => {
    const entry = goText(item)
    const cut = entry.indexOf("=")
    return cut < 0 ? [entry, null] : [entry.slice(0, cut), entry.slice(cut + 1)]
  })
}

/** Decoder for `{k: v}` or `[k=v]`. Null values are kept. */
export const optionalTexts: Decoder<OptionalTexts> = (cursor) => {
  const all = new Map(pairs(cursor.node))
  for (const key of all.keys()) {
    if (cursor.node.kind === "sequence" && /\s$/.test(key))
      return refuse(cursor, `environment variable ${key} is declared with a trailing space`)
  }
  return all.size === 0 ? undefined : all
}

/** Decoder for `{k: v}` or `[k=v]`. Null values become "". */
export const texts: Decoder<Texts> = ({ node }) => {
  const all = new Map(pairs(node).map(([key, value]) => [key, value ?? ""]))
  return all.size === 0 ? undefined : all
}

const bare = (ip: string): string => (ip.length > 2 && ip.startsWith("[") && ip.endsWith("]") ? ip.slice(1, -1) : ip)

/** Decoder for `host=ip`, sorted. */
export const hosts: Decoder<Lines> = (cursor) => {
  const { node } = cursor
  const found: Array<string> = []
  if (node.kind === "mapping") {
    for (const [host, field] of fieldsOf(node)) {
      const values = field.node.kind === "sequence" ? field.node.items : [field.node]
      for (const value of values) found.push(`${host}=${bare(isNull(value) ? "" : goText(value))}`)
    }
  }
  for (const item of itemsOf(node)) {
    const entry = goText(item)
    const cut = entry.includes("=") ? entry.indexOf("=") : entry.indexOf(":")
    if (cut < 0) return refuse(cursor, `invalid additional host, missing IP: ${entry}`)
    for (const ip of entry.slice(cut + 1).split(",")) found.push(`${entry.slice(0, cut)}=${bare(ip)}`)
  }
  const bad = found.find((entry) => /^(=|[^=]*:[^=]*=)/.test(entry))
  if (bad !== undefined) return refuse(cursor, `bad host name '${bad.split("=")[0]}'`)
  return found.length === 0 ? undefined : found.sort()
}

/**
 * Splits a command line as go-shellwords does. It handles quotes and backslashes, keeps `$(...)` and backquotes as they
 * are, knows no comments, and stops at the first `;`, `&`, `|`, `<` or `>` that is not quoted.
 */
const shellWords = (line: string): ReadonlyArray<string> | undefined => {
  const found: Array<string> = []
  let word: string | undefined
  let quote = ""
  let backquote = false
  let substitution = false
  for (let i = 0; i < line.length; i++) {
    const char = line[i] ?? ""
    const isOpen = quote !== "" || backquote || substitution
    if (char === "\\" && quote !== "'") {
      if (++i >= line.length) return undefined
      word = (word ?? "") + line[i]
      continue
    }
    if (" \t\r\n".includes(char) && !isOpen) {
      if (word !== undefined) found.push(word)
      word = undefined
      continue
    }
    if ((char === "'" || char === '"') && !substitution && (quote === "" || quote === char)) {
      quote = quote === "" ? char : ""
      word ??= ""
      continue
    }
    if (char === "`" && quote === "" && !substitution) backquote = !backquote
    if (char === ")" && quote === "" && !backquote) substitution = !substitution
    if (char === "(" && quote === "" && !backquote) {
      if (substitution || word?.endsWith("$") !== true) return undefined
      substitution = true
    }
    if (";&|<>".includes(char) && !isOpen) {
      // In `2>file`, the number is not a word.
      if (char === ">" && /^\d/.test(word ?? "")) word = undefined
      break
    }
    word = (word ?? "") + char
  }
  if (quote !== "" || backquote || substitution) return undefined
  return word === undefined ? found : [...found, word]
}

/** Decoder for a command. An empty list is kept, because it replaces the image's. */
export const command: Decoder<Lines> = (cursor) => {
  const { node } = cursor
  if (node.kind === "sequence") return node.items.map(goText)
  if (isNull(node)) return undefined
  return shellWords(goText(node)) ?? refuse(cursor, "invalid command line string")
}

/** Decoder for a health check. A text is run by a shell. */
export const healthTest: Decoder<Lines> = (cursor) =>
  cursor.node.kind === "scalar" ? (isNull(cursor.node) ? undefined : ["CMD-SHELL", goText(cursor.node)]) : lines(cursor)

/** Decoder for a device count. `all` is -1. */
export const deviceCount: Decoder<number | bigint> = (cursor) => {
  const given = goText(cursor.node)
  if (given.toLowerCase() === "all") return -1
  if (/^[+-]?\d+$/.test(given)) return Number(given) || undefined
  return refuse(cursor, `invalid value ${JSON.stringify(given)}, the only value allowed is 'all' or a number`)
}

/** Decoder for a ulimit: both limits, or one number. */
export const ulimit =
  <T>(bothLimits: Decoder<T>): Decoder<number | bigint | T | { soft: 0; hard: 0 }> =>
  (cursor) =>
    cursor.node.kind === "mapping" || isNull(cursor.node)
      ? bothLimits(cursor)
      : (integer(cursor) ?? { soft: 0, hard: 0 })

/** Decoder for SSH agents and keys by name, as lines: `default`, `id: path`. */
export const ssh: Decoder<Lines> = (cursor) =>
  orNone(
    [...fieldsOf(cursor.node)].map(([id, { node }]) => (isNull(node) ? id : `${id}: ${text({ ...cursor, node })}`)),
  )
