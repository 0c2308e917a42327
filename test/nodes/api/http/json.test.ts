import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, test } from "vitest"
import { parseValue } from "../../../../core/go/json/parse.ts"

const parse = (text: string) => Result.map(parseValue(text, { number: Number }), ({ value }) => value)

/** What today's engine says of each. */
test.each([
  ["{bad", "invalid character 'b' looking for beginning of object key string"],
  ["", "unexpected EOF"],
  ["{", "unexpected EOF"],
  ['{"a"', "unexpected EOF"],
  ['{"a" 1}', "invalid character '1' after object key"],
  ['{"a":1 "b":2}', "invalid character '\"' after object key:value pair"],
  ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
  ["[1 2]", "invalid character '2' after array element"],
  ["[1,]", "invalid character ']' looking for beginning of value"],
  ["{} x", "invalid character 'x' after top-level value"],
  ["truE", "invalid character 'E' in literal true (expecting 'e')"],
  ["nul", "unexpected EOF"],
  ["-x", "invalid character 'x' in numeric literal"],
  ['"a\u0001b"', "invalid character '\\x01' in string"],
  ['"\\x"', "invalid escape sequence `\\x` in string"],
  ['"\\u12"', 'invalid escape sequence `\\u12"` in string'],
  ["'", "invalid character '\\'' looking for beginning of value"],
])("%j is refused with: %s", (text, message) => {
  expect(parse(text)).toEqual(Result.fail(message))
})

test("JSON that is nested too deeply is refused", () => {
  expect(parse("[".repeat(100_000))).toEqual(Result.fail("exceeded max depth"))
})

test("reads and refuses what JSON.parse reads and refuses", () => {
  const alphabet = fc.constantFrom(...'{}[]:,"\\ \n01.-+eEtrufalsn\u00e9x')
  const anything = fc.array(alphabet, { maxLength: 12 }).map((chars) => chars.join(""))
  const almost = fc
    .json({ maxDepth: 3 })
    .chain((text) =>
      fc.nat(text.length).chain((at) => alphabet.map((char) => text.slice(0, at) + char + text.slice(at + 1))),
    )
  fc.assert(
    fc.property(fc.oneof(anything, almost, fc.json()), (text) => {
      const [ours, its] = [parse(text), Result.try((): unknown => JSON.parse(text))]
      expect(Result.isSuccess(ours), text).toBe(Result.isSuccess(its))
      if (Result.isSuccess(its)) expect(ours).toStrictEqual(its)
    }),
    { numRuns: 1_000 },
  )
})
