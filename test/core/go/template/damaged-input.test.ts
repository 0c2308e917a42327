import * as Result from "effect/Result"
import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { decodeBytes, encodeBytes } from "../../../../core/go/string-bytes.ts"
import { functions } from "../../../../core/go/template/functions.ts"
import { compile } from "../../../../core/go/template/template.ts"
import { typedFunctions } from "../../../../core/go/template/typed-functions.ts"

const data = { Name: "web", Replicas: 3, Labels: { a: "1" }, Env: ["A=1", "B=2"] }

const dialects = [
  { name: "the command line's", functions, isTyped: false },
  { name: "a service's", functions: typedFunctions, isTyped: true },
]

const valid = [
  '{{range $i, $e := .Env}}{{if eq $i 1}}{{break}}{{else}}{{printf "%-5s|%03d" $e $i}}{{end}}{{end}}',
  '{{define "t"}}[{{.}}]{{end}}{{with .Labels}}{{template "t" (index . "a")}}{{end}}',
  "a {{- $n := .Name | urlquery -}} {{/* note */}}{{$n = `raw`}}{{len $n}} {{'x'}} {{0x1f}} {{\"\\u00e9\\x41\"}}",
]

/** Each is what opens a level, what is innermost, what closes a level, and what is around it all. */
const nestings = [
  ["(", "1", ")", "{{", "}}"],
  ["(print ", "1", ")", "{{", "}}"],
  ["{{if 1}}", "x", "{{end}}", "", ""],
  ["{{with .}}", "x", "{{end}}", "", ""],
  ["{{range 2}}", "x", "{{end}}", "", ""],
  ["{{else if 0}}", "", "", "{{if 0}}", "{{end}}"],
  [" 1", "", "", "{{print", "}}"],
  [" | print", "", "", "{{1", "}}"],
  [".a", "", "", "{{", "}}"],
  ["{{$a := 1}}", "", "", "", ""],
  ["$a,", "$a := 1", "", "{{", "}}"],
  ["\\n", "", "", '{{"', '"}}'],
  ["{{$a = print $a $a}}", "", "", '{{$a := "x"}}', ""],
] as const

describe.each(dialects)("$name template gives a result or a refusal, and never throws,", ({ functions, isTyped }) => {
  function outcome(source: string): Result.Result<string, string> {
    const result = Result.flatMap(compile(source, { functions }), (template) =>
      template.run(data, { type: "T", isTyped }),
    )
    if (Result.isFailure(result)) {
      expect(result.failure).toMatch(/^template: /)
      expect(result.failure).not.toContain("call stack")
    }
    return result
  }

  it("if a valid one is damaged", () => {
    for (const source of valid) expect(outcome(source)._tag, source).toBe("Success")
    const pieces = ["{{", "}}", "(", ")", "|", '"', "'", "`", "\\", "$", ":=", "-", ".", "end", "else", "/*", "\n", "9"]
    const edit = fc.tuple(
      fc.nat(),
      fc.nat(6),
      fc.oneof(fc.constantFrom("", ...pieces), fc.string({ unit: "binary", maxLength: 2 })),
    )
    fc.assert(
      fc.property(fc.constantFrom(...valid), fc.array(edit, { minLength: 1, maxLength: 4 }), (source, edits) => {
        let text = source
        for (const [place, cut, put] of edits) {
          const at = place % (text.length + 1)
          text = text.slice(0, at) + put + text.slice(at + cut)
        }
        outcome(text)
      }),
      { numRuns: 500 },
    )
  })

  it("whatever a function is given", () => {
    const value = fc.constantFrom(
      ".",
      ".Name",
      ".Env",
      ".Labels",
      "nil",
      "true",
      "-1",
      "0",
      "1.5",
      "1e300",
      "9999999999",
      '""',
      '"%999999999999s"',
      '"%.999f"',
      '"%c%x"',
    )
    fc.assert(
      fc.property(fc.constantFrom(...functions.keys()), fc.array(value, { maxLength: 3 }), (name, args) => {
        outcome(`{{${name} ${args.join(" ")}}}`)
      }),
      { numRuns: 500 },
    )
  })

  it.each(nestings)("if %j is repeated many times", (open, inner, close, before, after) => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 1_000 }), fc.boolean(), (depth, isClosed) => {
        outcome(before + open.repeat(depth) + inner + (isClosed ? close.repeat(depth) : "") + after)
      }),
      {
        numRuns: 5,
        examples: [
          [150, true],
          [299, true],
          [10_000, true],
        ],
      },
    )
  })

  it.each([
    ['{{define "t"}}{{template "t"}}{{end}}{{template "t"}}', "exceeded maximum template depth"],
    ["{{range 999999999999}}{{end}}", "more than 1000000 steps"],
    ['{{range 999}}{{printf "%999999s" ""}}{{end}}', "too much text"],
  ])("if it would not end: %s", (source, reason) => {
    expect(Result.merge(outcome(source))).toContain(reason)
  })
})

it("any bytes survive a round trip through a string", () => {
  fc.assert(
    fc.property(fc.uint8Array(), fc.string({ unit: "grapheme" }), (noise, text) => {
      const bytes = Buffer.concat([noise, Buffer.from(text), noise])
      expect(encodeBytes(decodeBytes(bytes))).toEqual(bytes)
    }),
  )
})
