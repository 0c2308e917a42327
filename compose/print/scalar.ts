import { formatFloat } from "../../core/go/strconv.ts"
import { type Dialect, Float, type Scalar, Timestamp } from "../document.ts"
import { plainScalar } from "../parse/scalar.ts"

export type Printable =
  | Scalar
  | ReadonlyArray<Printable>
  | ReadonlyMap<string, Printable>
  | { readonly [key: string]: Printable }

export const isScalar = (value: Printable): value is Scalar =>
  value === null || typeof value !== "object" || value instanceof Float || value instanceof Timestamp

export const isList = (value: Printable): value is ReadonlyArray<Printable> => Array.isArray(value)

/** Words that YAML 1.1 reads as booleans. They are quoted, so that older parsers see strings. */
const oldBooleans = /^(y|Y|yes|Yes|YES|n|N|no|No|NO|on|On|ON|off|Off|OFF)$/
/** Matches what YAML 1.1 reads as a number in base 60, such as `12:30`. */
const base60 = /^[-+]?[0-9][0-9_]*(?::[0-5]?[0-9])+(?:\.[0-9_]*)?$/

const isKeyword = (text: string): boolean =>
  text.length <= 5 && (typeof plainScalar(text) !== "string" || oldBooleans.test(text))

/** The way in which each dialect's printer quotes a text that only YAML 1.1 reads as another type. */
const quotedForOldParsers = (text: string, dialect: Dialect): string =>
  dialect === "spec" ? singleQuoted(text) : doubleQuoted(text)

/** The characters that need an escape: those that Docker escapes, and U+FFFD, which our parser takes for a wrong byte. */
const special = /[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufefe\uff00-\ufffc]/u

const escapes: ReadonlyMap<string, string> = new Map([
  ["\0", "\\0"],
  ["\u0007", "\\a"],
  ["\b", "\\b"],
  ["\t", "\\t"],
  ["\n", "\\n"],
  ["\u000b", "\\v"],
  ["\f", "\\f"],
  ["\r", "\\r"],
  ["\u001b", "\\e"],
  ['"', '\\"'],
  ["\\", "\\\\"],
  ["\u0085", "\\N"],
  ["\u00a0", "\\_"],
  ["\u2028", "\\L"],
  ["\u2029", "\\P"],
])

const escaped = (char: string): string => {
  const known = escapes.get(char)
  if (known !== undefined) return known
  if (!special.test(char)) return char
  const code = char.codePointAt(0) ?? 0
  const hex = code.toString(16).toUpperCase()
  if (code <= 0xff) return `\\x${hex.padStart(2, "0")}`
  return code <= 0xffff ? `\\u${hex.padStart(4, "0")}` : `\\U${hex.padStart(8, "0")}`
}

const doubleQuoted = (text: string): string => `"${[...text].map(escaped).join("")}"`
const singleQuoted = (text: string): string => `'${text.replaceAll("'", "''")}'`

const plainIsSafe = (text: string): boolean => {
  if (text === "" || /^\s|\s$/.test(text)) return false
  if (/^(---|\.\.\.)/.test(text)) return false
  if (/^[#,[\]{}&*!|>'"%@`]/.test(text)) return false
  if (/^[-?:]([\s]|$)/.test(text)) return false
  return !/: | #|:$/.test(text)
}

/**
 * Prints a string as a literal block, which keeps line breaks readable. Returns undefined if it has no line break, a
 * space before a break or at its end, or control characters.
 */
const literal = (text: string, indent: string, dialect: Dialect): string | undefined => {
  if (!text.includes("\n") || special.test(text) || /[ \t]\n|\r|[\u0085\u2028\u2029]|[ \t]$/.test(text))
    return undefined
  if (dialect === "spec" && text.trim() === "") return undefined
  const hint = (dialect === "spec" ? /^\n* / : /^[ \n]/).test(text) ? "2" : ""
  const chomp = text.endsWith("\n\n") || text === "\n" ? "+" : text.endsWith("\n") ? "" : "-"
  // The printer of `docker stack` loses a line break at the very start.
  const body = (dialect === "spec" ? text : text.replace(/^\n/, "")).replace(/\n$/, "").split("\n")
  return `|${hint}${chomp}\n${body.map((line) => (line === "" ? "" : `${indent}${line}`)).join("\n")}`
}

/** Prints a string like Docker's YAML printer. `indent` is that of block lines. */
export const printText = (text: string, indent: string, dialect: Dialect, isKey = false): string => {
  // The most common case: a plain word, which needs no quotes.
  if (/^[a-zA-Z_/][a-zA-Z0-9_./-]*$/.test(text) && !isKeyword(text)) return text
  if (typeof plainScalar(text) !== "string") return doubleQuoted(text)
  if (oldBooleans.test(text) || base60.test(text)) return quotedForOldParsers(text, dialect)
  if (special.test(text)) return doubleQuoted(text)
  if (text.includes("\n")) return (isKey ? undefined : literal(text, indent, dialect)) ?? doubleQuoted(text)
  if (text.includes("\t")) return doubleQuoted(text)
  return plainIsSafe(text) ? text : singleQuoted(text)
}

export const printScalar = (value: Scalar, indent: string, dialect: Dialect = "swarm"): string => {
  if (value === null) return "null"
  if (typeof value === "string") return printText(value, indent, dialect)
  if (typeof value === "number" && !Number.isInteger(value)) return formatFloat(value)
  if (value instanceof Float) return formatFloat(value.value)
  if (value instanceof Timestamp) return value.rfc3339
  return String(value)
}
