import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { type Answer, apiError, refuse } from "../../../core/errors.ts"
import { Numeral, parseValue } from "../../../core/go/json/parse.ts"
import { type GoType, type Read, readAs } from "../../../core/go/json/types.ts"

/** Parses JSON. Errors: 400 in Go's wording. */
export const parseJson = (text: string): Answer<unknown> =>
  Result.match(parseValue(text, { number: Number }), {
    onFailure: (words) => refuse(400, words),
    onSuccess: ({ value }) => Result.succeed(value),
  })

const wholeOrText = (text: string): unknown => (/^-?\d{1,15}$/.test(text) ? Number(text) : new Numeral(text))

/**
 * Decodes a body into a Go type. Like Go, it checks only the first character after the value. Errors: 400 in Go's
 * wording.
 */
export const decodeText = <A>(type: GoType<A>, text: string, level: string): Answer<Read<A>> =>
  Result.match(parseValue(text, { number: wholeOrText, stream: true }), {
    onFailure: (words) => refuse(400, `invalid JSON: ${words}`),
    onSuccess: ({ value, next }) => {
      const read = readAs(type, value, level)
      if (Result.isFailure(read) || ["", "}", "]"].includes(next)) return read
      return refuse(400, "unexpected content after JSON")
    },
  })

/** Decodes a value with a schema, dropping unknown fields. Errors: 400, naming the invalid field. */
export function decodeWith<S extends Schema.ConstraintDecoder<unknown>>(
  schema: S,
): (value: unknown) => Answer<S["Type"]> {
  const decode = Schema.decodeUnknownResult(schema)
  return (value) => Result.mapError(decode(value), (error) => apiError(400, invalidBody(error)))
}

const invalidBody = (error: Schema.SchemaError): string => `invalid JSON: ${error.message.replace(/\s+/g, " ")}`
