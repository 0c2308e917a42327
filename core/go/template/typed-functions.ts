import { quote } from "../quote.ts"
import { decodeBytes, encodeBytes } from "../string-bytes.ts"
import { functions, GoStruct, goPrint, NotAString, TemplateError, type TemplateFunction } from "./functions.ts"
import { templateLimits } from "./limits.ts"

/*
 * Go's built-in functions with Go's type checks, for data whose values have exactly Go's types: strings, ints, structs
 * and map[string]string. The rows of the command line are not typed that well, so its functions accept more.
 */

function typeName(value: unknown): string {
  if (typeof value === "number") return Number.isInteger(value) ? "int" : "float64"
  if (typeof value === "boolean") return "bool"
  if (typeof value === "string") return "string"
  if (value === undefined || value === null) return "<nil>"
  return value instanceof GoStruct ? "struct" : "map[string]string"
}

function fail(name: string, reason: string): never {
  throw new TemplateError(`error calling ${name}: ${reason}`)
}

/** Compares two values, and returns a negative number, zero or a positive one. Only `eq` and `ne` accept booleans. */
function compare(name: string, a: unknown, b: unknown): number {
  const isEquality = name === "eq" || name === "ne"
  if (isEquality && (a === undefined || b === undefined)) return a === b ? 0 : 1
  if (typeof a === "object" || typeof b === "object") fail(name, "invalid type for comparison")
  if (typeName(a) !== typeName(b))
    fail(name, `incompatible types for comparison${isEquality ? `: ${typeName(a)} and ${typeName(b)}` : ""}`)
  if (typeof a === "string" && typeof b === "string") return Buffer.compare(encodeBytes(a), encodeBytes(b))
  if (typeof a !== "number" && !isEquality) fail(name, "invalid type for comparison")
  return Number(a) - Number(b)
}

function position(name: string, index: unknown, max: number): number {
  if (typeof index !== "number" || !Number.isInteger(index))
    fail(name, `cannot index slice/array with type ${typeName(index)}`)
  return index < 0 || index > max ? fail(name, `index out of range: ${index}`) : index
}

function indexOnce(item: unknown, key: unknown): unknown {
  if (typeof item === "string") {
    const bytes = encodeBytes(item)
    return bytes[position("index", key, bytes.length - 1)]
  }
  if (typeof item !== "object" || item === null || item instanceof GoStruct)
    fail("index", `can't index item of type ${typeName(item)}`)
  if (typeof key !== "string") fail("index", `value has type ${typeName(key)}; should be string`)
  return Object.hasOwn(item, key) ? Reflect.get(item, key) : ""
}

function length(item: unknown): number {
  if (typeof item === "string") return encodeBytes(item).length
  if (typeof item !== "object" || item === null || item instanceof GoStruct)
    fail("len", `len of type ${typeName(item)}`)
  return Object.keys(item).length
}

function slice(item: unknown, ...indexes: ReadonlyArray<unknown>): string {
  if (typeof item !== "string") fail("slice", `can't slice item of type ${typeName(item)}`)
  if (indexes.length > 2) fail("slice", "cannot 3-index slice a string")
  const bytes = encodeBytes(item)
  const [from = 0, to = bytes.length] = indexes.map((index) => position("slice", index, bytes.length))
  return from > to ? fail("slice", `invalid slice index: ${from} > ${to}`) : decodeBytes(bytes.subarray(from, to))
}

interface Directive {
  readonly flags: string
  readonly precision: number | undefined
  readonly verb: string
}

const radixes: Readonly<Record<string, number>> = { b: 2, o: 8, d: 10, v: 10, x: 16, X: 16 }

/** Formats a value for a printf directive, before padding. Returns undefined if the verb does not fit its type. */
function formatValue({ flags, precision, verb }: Directive, value: unknown): string | undefined {
  if (verb === "T") return typeName(value)
  if (typeof value === "boolean") return verb === "t" || verb === "v" ? String(value) : undefined
  if (typeof value === "string") {
    const text = precision === undefined ? value : [...value].slice(0, precision).join("")
    if (verb === "x") return encodeBytes(text).toString("hex")
    if (verb === "X") return encodeBytes(text).toString("hex").toUpperCase()
    return verb === "q" ? quote(text) : verb === "s" || verb === "v" ? text : undefined
  }
  if (typeof value !== "number") return verb === "v" || verb === "s" ? goPrint(value ?? null) : undefined
  const sign = value < 0 ? "-" : flags.includes("+") ? "+" : ""
  if (!Number.isInteger(value))
    return verb === "f" ? sign + Math.abs(value).toFixed(precision ?? 6) : verb === "v" ? goPrint(value) : undefined
  if (verb === "c") return value >= 0 && value <= 0x10ffff ? String.fromCodePoint(value) : "\ufffd"
  const radix = radixes[verb]
  if (radix === undefined) return undefined
  const digits = Math.abs(value)
    .toString(radix)
    .padStart(precision ?? 0, "0")
  return sign + (verb === "X" ? digits.toUpperCase() : digits)
}

function pad(text: string, width: number, flags: string, isNumber: boolean): string {
  const missing = Math.max(0, width - [...text].length)
  if (flags.includes("-")) return text + " ".repeat(missing)
  if (!flags.includes("0")) return " ".repeat(missing) + text
  const sign = isNumber && /^[+-]/.test(text) ? text.charAt(0) : ""
  return sign + "0".repeat(missing) + text.slice(sign.length)
}

const withType = (value: unknown): string => (value === undefined ? "<nil>" : `${typeName(value)}=${goPrint(value)}`)

function printf(format: unknown, ...args: ReadonlyArray<unknown>): string {
  if (typeof format !== "string") throw new NotAString(0, format)
  let next = 0
  let size = 0
  const directive = /%([-+0]*)(\d*)(?:\.(\d*))?(.?)/gs
  const text = format.replace(
    directive,
    (whole, flags: string, width: string, digits: string | undefined, verb: string) => {
      if (verb === "%") return "%"
      if (verb === "") return "%!(NOVERB)"
      const precision = digits === undefined ? undefined : Number(digits)
      const isSupported = !"#*[ eEgGFOUp".includes(verb) && (precision ?? 0) <= 100
      if (!isSupported) fail("printf", `Drydock does not support the directive ${whole}`)
      if (next >= args.length) return `%!${verb}(MISSING)`
      const value = args[next++]
      size += Number(width)
      if (size > templateLimits.chars) fail("printf", "the result is too long")
      const shown = formatValue({ flags, precision, verb }, value)
      const padded = pad(shown ?? goPrint(value), Number(width), flags, typeof value === "number")
      if (shown !== undefined) return padded
      return `%!${verb}(${value === undefined ? "<nil>" : `${typeName(value)}=${padded}`})`
    },
  )
  return next < args.length ? `${text}%!(EXTRA ${args.slice(next).map(withType).join(", ")})` : text
}

/** A function that takes exactly `count` arguments, or with `orMore` at least as many. */
export function withArity(
  name: string,
  count: number,
  run: TemplateFunction,
  orMore = false,
): [string, TemplateFunction] {
  const checked: TemplateFunction = (...args) => {
    if (orMore ? args.length >= count : args.length === count) return run(...args)
    throw new TemplateError(
      `wrong number of args for ${name}: want ${orMore ? "at least " : ""}${count} got ${args.length}`,
    )
  }
  return [name, checked]
}

function equals(a: unknown, ...others: ReadonlyArray<unknown>): boolean {
  if (others.length === 0) fail("eq", "missing argument for comparison")
  return others.some((b) => compare("eq", a, b) === 0)
}

const untyped = ["and", "or", "print", "println", "html", "js", "urlquery"]

export const typedFunctions: ReadonlyMap<string, TemplateFunction> = new Map([
  ...[...functions].filter(([name]) => untyped.includes(name)),
  withArity("not", 1, (value) => functions.get("not")?.(value)),
  withArity("eq", 1, equals, true),
  withArity("ne", 2, (a, b) => compare("ne", a, b) !== 0),
  withArity("lt", 2, (a, b) => compare("lt", a, b) < 0),
  withArity("le", 2, (a, b) => compare("le", a, b) <= 0),
  withArity("gt", 2, (a, b) => compare("gt", a, b) > 0),
  withArity("ge", 2, (a, b) => compare("ge", a, b) >= 0),
  withArity("index", 1, (item, ...keys) => keys.reduce(indexOnce, item), true),
  withArity("len", 1, length),
  withArity("slice", 1, slice, true),
  withArity("printf", 1, printf, true),
  withArity("call", 1, (value) => fail("call", `non-function of type ${typeName(value)}`), true),
])
