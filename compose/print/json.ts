import { formatFloat } from "../../core/go/strconv.ts"
import { Float, Timestamp } from "../document.ts"
import { isList, isScalar, type Printable } from "./scalar.ts"

const isMap = (value: Printable): value is ReadonlyMap<string, Printable> => value instanceof Map

const withExtensions = (
  value: { readonly [key: string]: Printable },
  extended: boolean,
): ReadonlyArray<readonly [string, Printable]> =>
  Object.entries(value).flatMap(([key, inner]): ReadonlyArray<readonly [string, Printable]> => {
    if (key !== "extensions") return inner instanceof Map && inner.size === 0 ? [] : [[key, inner]]
    return extended && inner instanceof Map ? [...inner] : []
  })

const escapes: ReadonlyMap<string, string> = new Map([
  ["<", "\\u003c"],
  [">", "\\u003e"],
  ["&", "\\u0026"],
  ["\u2028", "\\u2028"],
  ["\u2029", "\\u2029"],
])

/** Quotes a string as Go's encoder does. */
const quoted = (text: string): string =>
  JSON.stringify(text).replace(/[<>&\u2028\u2029]/g, (char) => escapes.get(char) ?? char)

const scalar = (value: Printable): string => {
  if (typeof value === "string") return quoted(value)
  if (value instanceof Float) return formatFloat(value.value)
  if (value instanceof Timestamp) return quoted(value.rfc3339)
  return String(value)
}

export interface JsonStyle {
  /** The indentation of each level. Without it, everything is on one line without spaces. */
  readonly indent?: string
  /** Whether to include the `x-` keys. */
  readonly extended?: boolean
}

/** JSON with fields in the given order and user-defined names sorted. */
export const json = (value: Printable, style: JsonStyle = {}, before = "\n"): string => {
  if (isScalar(value)) return scalar(value)
  const { indent } = style
  const inner = before + (indent ?? "")
  const within = (items: ReadonlyArray<string>): string =>
    indent === undefined ? items.join(",") : `${inner}${items.join(`,${inner}`)}${before}`
  if (isList(value)) return value.length === 0 ? "[]" : `[${within(value.map((item) => json(item, style, inner)))}]`
  const entries: ReadonlyArray<readonly [string, Printable]> = isMap(value)
    ? [...value].sort(([a], [b]) => (a < b ? -1 : 1))
    : withExtensions(value, style.extended === true)
  if (entries.length === 0) return "{}"
  const colon = indent === undefined ? ":" : ": "
  return `{${within(entries.map(([key, one]) => `${quoted(key)}${colon}${json(one, style, inner)}`))}}`
}
