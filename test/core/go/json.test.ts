import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, it } from "vitest"
import { parseValue } from "../../../core/go/json/parse.ts"
import { ServiceSpec } from "../../../core/model/service.ts"
import { decodeText } from "../../../nodes/api/http/decode.ts"
import { damaged, depths } from "../../support/damage.ts"
import { randomRuns } from "../../support/runs.ts"

const whole = JSON.stringify({
  Name: 'w\u00e9b\n"',
  Labels: { a: "b" },
  TaskTemplate: { ContainerSpec: { Image: "nginx", Env: ["A=1"], ReadOnly: true, Init: null } },
  Mode: { Replicated: { Replicas: 12 } },
  UpdateConfig: { MaxFailureRatio: 2.5e-7 },
})
const texts = damaged(whole, [...'[]{}:,"\\-+.eE0 \n', "\\u12", "null", "1e999", '"__proto__":{},'])

it("damaged JSON is read as JSON.parse reads it, and refused when that refuses it", () => {
  fc.assert(
    fc.property(texts, (text) => {
      const expected = Result.try(() => JSON.parse(text))
      const parsed = parseValue(text, { number: Number })
      expect(parsed._tag).toBe(expected._tag)
      if (Result.isFailure(parsed)) expect(parsed.failure).toMatch(/^(invalid (character|escape)|unexpected EOF)/)
      else expect(JSON.stringify(parsed.success.value)).toBe(JSON.stringify(Result.getOrThrow(expected)))
    }),
    { numRuns: randomRuns(5_000) },
  )
})

it("a damaged body gives a spec or status 400", () => {
  fc.assert(
    fc.property(texts, (text) => {
      const read = decodeText(ServiceSpec, text, "1.51")
      expect(Result.isSuccess(read) || read.failure.status === 400).toBe(true)
    }),
    { numRuns: randomRuns(5_000) },
  )
})

it.each([
  ["[", "]"],
  ['{"a":', "}"],
])("JSON with %s is read up to a depth of 1,000, and refused beyond it", (open, close) => {
  for (const depth of depths) {
    const parsed = parseValue(`${open.repeat(depth)}1${close.repeat(depth)}`, { number: Number })
    expect(Result.isFailure(parsed) && parsed.failure).toBe(depth > 1_000 && "exceeded max depth")
  }
})
