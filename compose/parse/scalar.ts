import * as Result from "effect/Result"
import { parseInteger } from "../../core/go/strconv.ts"
import { goTime } from "../../core/go/time.ts"
import { Float, type Scalar, Timestamp } from "../document.ts"

const words: ReadonlyMap<string, Scalar> = new Map<string, Scalar>([
  ...["", "~", "null", "Null", "NULL"].map((text) => [text, null] as const),
  ...["true", "True", "TRUE"].map((text) => [text, true] as const),
  ...["false", "False", "FALSE"].map((text) => [text, false] as const),
  ...[".nan", ".NaN", ".NAN"].map((text) => [text, new Float(Number.NaN)] as const),
  ...[".inf", ".Inf", ".INF"].flatMap((text) => [
    [text, new Float(Number.POSITIVE_INFINITY)] as const,
    [`+${text}`, new Float(Number.POSITIVE_INFINITY)] as const,
    [`-${text}`, new Float(Number.NEGATIVE_INFINITY)] as const,
  ]),
])

const floatForm = /^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$/

/** An integer as a number if a double is exact, otherwise a bigint; undefined beyond 64 bits. */
export const integerScalar = (value: bigint): number | bigint | undefined => {
  if (value < -(2n ** 63n) || value >= 2n ** 64n) return undefined
  const small = Number(value)
  return Number.isSafeInteger(small) ? small : value
}

/** A decimal number. One that is too large for a double, such as the hash `1e40012`, stays a string. */
const floatOf = (text: string): Float | undefined =>
  floatForm.test(text) && Number.isFinite(Number(text)) ? new Float(Number(text)) : undefined

const numberOf = (text: string): Scalar | undefined => {
  // Docker also takes a sign after the prefixes 0b and 0o.
  const plain = text.replaceAll("_", "").replace(/^(0[bo])([-+])/, "$2$1")
  const integer = Result.orElse(parseInteger("ParseInt", plain, 0), () => parseInteger("ParseUint", plain, 0))
  const exact = Result.isSuccess(integer) ? integerScalar(integer.success) : undefined
  return exact ?? floatOf(plain)
}

const timeForm =
  /^(\d{4})-(\d{1,2})-(\d{1,2})(?:(?:[Tt]| +)(\d{1,2}):(\d{1,2}):(\d{1,2})(?:[.,](\d{1,9})\d*)?(Z|[-+]\d{2}:\d{2})?)?$/

const two = (text: string | undefined): string => (text ?? "0").padStart(2, "0")

const timestampOf = (text: string): Timestamp | undefined => {
  const found = timeForm.exec(text)
  if (found === null) return undefined
  const [, year = "", month, day, hour, minute, second, fraction = "", zone] = found
  // Go requires a zone if a T separates date and time, and allows none if a blank does.
  if (hour !== undefined && (zone === undefined) !== text.includes(" ")) return undefined
  const date = `${year}-${two(month)}-${two(day)}`
  const probe = new Date(`${date}T${two(hour)}:${two(minute)}:${two(second)}Z`)
  if (Number.isNaN(probe.getTime()) || !probe.toISOString().startsWith(date)) return undefined
  const digits = fraction.replace(/0+$/, "")
  const clock = `${two(hour)}:${two(minute)}:${two(second)}${digits === "" ? "" : `.${digits}`}`
  const rfc3339 = `${date}T${clock}${zone ?? "Z"}`
  return new Timestamp(goTime(rfc3339), rfc3339)
}

/** Resolves a plain scalar like Go's yaml.v3 does for untyped values, which is a mix of YAML 1.1 and 1.2. */
export const plainScalar = (text: string): Scalar => {
  const word = words.get(text)
  if (word !== undefined) return word
  if (!/^[-+.0-9]/.test(text)) return text
  if (text.startsWith(".")) return floatOf(text.replace(/(?<=\d)_(?=\d)/g, "")) ?? text
  return timestampOf(text) ?? numberOf(text) ?? text
}

const longTag = "tag:yaml.org,2002:"
const sourceTag = (tag: string): string => tag.replace(longTag, "!!")

/** Resolves a scalar with an explicit tag. Like in yaml.v3, unknown tags make it a string. */
export const taggedScalar = (tag: string, text: string): Result.Result<Scalar, string> => {
  const resolved = plainScalar(text)
  const refuse = Result.fail(`cannot decode !!str \`${text}\` as a ${sourceTag(tag)}`)
  switch (tag) {
    case `${longTag}int`:
      return typeof resolved === "number" || typeof resolved === "bigint" ? Result.succeed(resolved) : refuse
    case `${longTag}float`:
      if (resolved instanceof Float) return Result.succeed(resolved)
      return typeof resolved === "number" || typeof resolved === "bigint"
        ? Result.succeed(new Float(Number(resolved)))
        : refuse
    case `${longTag}bool`:
      return typeof resolved === "boolean" ? Result.succeed(resolved) : refuse
    case `${longTag}null`:
      return resolved === null ? Result.succeed(null) : refuse
    case `${longTag}timestamp`:
      return resolved instanceof Timestamp ? Result.succeed(resolved) : refuse
    case `${longTag}binary`:
      return Result.succeed(Buffer.from(text, "base64").toString("utf8"))
    default:
      return Result.succeed(text)
  }
}
