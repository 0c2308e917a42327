// Undoes the escapes with which programs print a value. No two languages escape the same characters, but all can be
// decoded alike, so a text is decoded rather than a secret encoded. All strings here are bytes, written as latin1.
import { escapeSequence } from "../escape-sequence.ts"
import { bytesOf } from "../files/bytes.ts"

/** One way to read a text. */
export interface Reading {
  readonly bytes: string
  /** The index in the original text at which the byte at this index begins. */
  readonly origin: (index: number) => number
}

interface Escapes {
  readonly pattern: RegExp
  readonly decode: (escaped: string) => string
}

const controls: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" }

const byte = (digits: string, base: number): string => String.fromCharCode(Number.parseInt(digits, base))

/**
 * The escapes of JSON, the string literals of JavaScript, Python, Go and PHP, and a quote in a shell's trace. Bash
 * writes that as `'\''`, and BusyBox as `'"'"'`.
 */
const backslashes: Escapes = {
  pattern:
    /\\u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|\\u[\da-fA-F]{4}|\\U00(?:0[\da-f]|10)[\da-f]{4}|\\x[\da-fA-F]{2}|\\[0-3][0-7]{2}|'\\''|'"'{1,9}"'?|\\./g,
  decode(escaped) {
    if (escaped.length === 2) return controls[escaped.charAt(1)] ?? escaped.charAt(1)
    if (escaped.startsWith("'")) return escaped.includes('"') ? escaped.slice(2, escaped.lastIndexOf('"')) : "'"
    if (escaped.startsWith("\\u")) return bytesOf(JSON.parse(`"${escaped}"`))
    if (escaped.startsWith("\\U")) return bytesOf(String.fromCodePoint(Number.parseInt(escaped.slice(2), 16)))
    return escaped.startsWith("\\x") ? byte(escaped.slice(2), 16) : byte(escaped.slice(1), 8)
  },
}

const percents: Escapes = { pattern: /%[\da-f]{2}/gi, decode: (escaped) => byte(escaped.slice(1), 16) }

/** Terminal escape sequences, which `grep --color` writes even within a word. */
const colours: Escapes = { pattern: new RegExp(escapeSequence, "g"), decode: () => "" }

/** The most layers of escapes that are removed: enough for a URL in JSON that is quoted in JSON. */
const layers_max = 3

/** The text itself, and what it becomes when up to three layers of escapes are removed in any order. */
export function readingsOf(bytes: string): ReadonlyArray<Reading> {
  const original: Reading = { bytes, origin: (index) => index }
  const readings = [original]
  const add = (reading: Reading): void => {
    if (!readings.some((known) => known.bytes === reading.bytes)) readings.push(reading)
  }

  if (bytes.includes("\x1b")) add(decoded(original, colours))
  for (let layer = 0, done = 0; layer < layers_max; layer++) {
    const newest = readings.slice(done)
    done = readings.length
    for (const reading of newest) {
      if (/\\|'"'/.test(reading.bytes)) add(decoded(reading, backslashes))
      if (reading.bytes.includes("%")) add(decoded(reading, percents))
    }
  }
  return readings
}

function decoded(outer: Reading, escapes: Escapes): Reading {
  // Origins are computed on first use, because most readings contain no secret and need none.
  let origins: ReadonlyArray<number> | undefined
  return {
    bytes: outer.bytes.replace(escapes.pattern, escapes.decode),
    origin(index) {
      origins ??= originsOf(outer.bytes, escapes)
      return outer.origin(origins[index] ?? outer.bytes.length)
    },
  }
}

function originsOf(encoded: string, { pattern, decode }: Escapes): ReadonlyArray<number> {
  const origins: Array<number> = []
  let at = 0
  for (const { index, 0: escaped } of encoded.matchAll(pattern)) {
    while (at < index) origins.push(at++)
    for (let left = decode(escaped).length; left > 0; left--) origins.push(index)
    at += escaped.length
  }
  while (at < encoded.length) origins.push(at++)
  return origins
}
