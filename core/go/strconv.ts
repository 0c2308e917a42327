import * as Result from "effect/Result"
import { quote } from "./quote.ts"

// Go's strconv, with its error messages word for word.

const syntaxError = (parser: string, text: string) =>
  Result.fail(`strconv.${parser}: parsing ${quote(text)}: invalid syntax`)

const forms = {
  0: /^(0x[0-9a-f]+|0b[01]+|0o[0-7]+|0[0-7]*|[1-9][0-9]*)$/i,
  8: /^[0-7]+$/,
  10: /^[0-9]+$/,
} as const

/** Parses an integer of 64 bits as Go's `parser` does. Base 0 accepts `0x`, `0b`, `0o`, and a leading 0 for octal. */
export function parseInteger(
  parser: "Atoi" | "ParseInt" | "ParseUint",
  text: string,
  base: keyof typeof forms = 10,
): Result.Result<bigint, string> {
  const signed = parser !== "ParseUint"
  const digits = signed ? text.replace(/^[+-]/, "") : text
  if (!forms[base].test(digits)) return syntaxError(parser, text)
  const isOctal = base === 8 || (base === 0 && /^0[0-7]+$/.test(digits))
  const value = BigInt(isOctal ? `0o${digits}` : digits) * (text.startsWith("-") ? -1n : 1n)
  if (value === (signed ? BigInt.asIntN(64, value) : BigInt.asUintN(64, value))) return Result.succeed(value)
  return Result.fail(`strconv.${parser}: parsing ${quote(text)}: value out of range`)
}

export const parseFloat64 = (text: string): Result.Result<number, string> =>
  /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Result.succeed(Number(text)) : syntaxError("ParseFloat", text)

const booleans: ReadonlyMap<string, boolean> = new Map([
  ...["1", "t", "T", "true", "TRUE", "True"].map((text) => [text, true] as const),
  ...["0", "f", "F", "false", "FALSE", "False"].map((text) => [text, false] as const),
])

export function parseBool(text: string): Result.Result<boolean, string> {
  const value = booleans.get(text)
  return value === undefined ? syntaxError("ParseBool", text) : Result.succeed(value)
}

const specialText = (value: number): string | undefined => {
  if (Number.isNaN(value)) return "NaN"
  if (value === Number.POSITIVE_INFINITY) return "+Inf"
  if (value === Number.NEGATIVE_INFINITY) return "-Inf"
  return undefined
}

/**
 * Go's %v of a float64: shortest digits, exponent form below 1e-4 and from 1e6 upwards, at least two exponent digits.
 * JavaScript's String() switches to the exponent form elsewhere (1e-6, 1e21).
 */
export const formatFloat = (value: number): string => {
  const special = specialText(value)
  if (special !== undefined) return special
  if (value === 0) return Object.is(value, -0) ? "-0" : "0"
  const [mantissa = "0", exponentText = "0"] = value.toExponential().split("e")
  const exponent = Number(exponentText)
  if (exponent < -4 || exponent >= 6) {
    const digits = String(Math.abs(exponent)).padStart(2, "0")
    return `${mantissa}e${exponent < 0 ? "-" : "+"}${digits}`
  }
  return plainDigits(mantissa, exponent)
}

const plainDigits = (mantissa: string, exponent: number): string => {
  const sign = mantissa.startsWith("-") ? "-" : ""
  const digits = mantissa.replace(/[-.]/g, "")
  if (exponent < 0) return `${sign}0.${"0".repeat(-exponent - 1)}${digits}`
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, "0")
  const rest = digits.slice(exponent + 1)
  return rest === "" ? sign + whole : `${sign}${whole}.${rest}`
}
