import * as Result from "effect/Result"
import { parseFloat64, parseInteger } from "../../core/go/strconv.ts"
import { Float, type Scalar } from "../document.ts"
import { integerScalar } from "../parse/scalar.ts"

/** Converts a string to a number or a boolean after interpolation. */
export type Cast = (text: string) => Result.Result<Scalar, string>

const integerBy =
  (parser: "Atoi" | "ParseInt"): Cast =>
  (text) =>
    Result.map(parseInteger(parser, text), (value) => integerScalar(value) ?? null)

export const toInteger = integerBy("Atoi")
export const toInt64 = integerBy("ParseInt")

export const toFloat: Cast = (text) => Result.map(parseFloat64(text), (value) => new Float(value))

export const toBoolean: Cast = (text) => {
  const word = text.toLowerCase()
  if (["y", "yes", "true", "on"].includes(word)) return Result.succeed(true)
  if (["n", "no", "false", "off"].includes(word)) return Result.succeed(false)
  return Result.fail(`invalid boolean: ${text}`)
}
