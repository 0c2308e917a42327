// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of compose files, not of template strings
import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { expandNested } from "../../../compose/interpolate/nested.ts"
import { substitute } from "../../../compose/interpolate/template.ts"
import { variablesOf } from "../../../compose/interpolate/variables.ts"

/** In quadratic time, so many would take minutes. */
const count = 200_000
const unset = () => undefined
const expanded = (text: string) => expandNested(text, unset, () => {})
const at = { line: 1, column: 1 }
const names = (value: string) => [...variablesOf({ kind: "scalar", value, at }).keys()]

describe("a line with very many variables", () => {
  it("is refused if none is closed", () => {
    const text = "${A:-".repeat(count)
    expect(Result.isFailure(substitute(text, unset))).toBe(true)
    expect(Result.isFailure(expanded(text))).toBe(true)
    expect(names(text)).toEqual([""])
  })

  it("is read if they follow each other", () => {
    const text = "${A:-b}".repeat(count)
    const read = Result.succeed("b".repeat(count))
    expect([substitute(text, unset), expanded(text)]).toEqual([read, read])
    expect(names(text)).toEqual(["A"])
  })

  it("is refused if they are nested too deeply", () => {
    const nested = (depth: number) => `${"${A:-".repeat(depth)}b${"}".repeat(depth)}`
    expect(expanded(nested(50))).toEqual(Result.succeed("b"))
    expect(Result.isFailure(expanded(nested(20_000)))).toBe(true)
    expect(names(nested(20_000))).toEqual(["A"])
  })
})
