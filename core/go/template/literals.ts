import { decodeBytes, encodeBytes } from "../string-bytes.ts"

const shortEscapes: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
}

/** The value of a Go string or character literal, given with its quotes. Undefined if it has an invalid escape. */
export function unquote(literal: string): string | undefined {
  if (!literal.includes("\\")) return literal.slice(1, -1)
  let isValid = true
  const text = literal
    .slice(1, -1)
    .replace(/\\(x[\da-fA-F]{2}|[0-3][0-7]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|.)/gs, (_, code: string) => {
      const char = code === "\\" || code === literal[0] ? code : decodeEscape(code)
      isValid &&= char !== undefined
      return char ?? ""
    })
  // Escaped bytes may add up to UTF-8 sequences.
  return isValid ? decodeBytes(encodeBytes(text)) : undefined
}

function decodeEscape(code: string): string | undefined {
  if (code.length === 1) return shortEscapes[code]
  const value = /^\d/.test(code) ? Number.parseInt(code, 8) : Number.parseInt(code.slice(1), 16)
  if (!/^u/i.test(code)) return decodeBytes(Buffer.from([value]))
  return value > 0x10ffff || (value >= 0xd800 && value < 0xe000) ? undefined : String.fromCodePoint(value)
}

/** The value of a Go number literal. Undefined if it is none, or too large. */
export function parseNumber(literal: string): number | undefined {
  const digits = literal.replace(/^[+-]/, "").replace(/(?<=\w)_(?=[\da-fA-F])/g, "")
  const value = Number(/^0\d+$/.test(digits) ? `0o${digits}` : digits)
  if (!Number.isFinite(value)) return undefined
  return literal.startsWith("-") ? -value : value
}
