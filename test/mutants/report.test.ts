import { expect, it } from "vitest"
import { describeReport, type Mutant } from "./report.ts"

const source = "const isDue =\n  now >=\n  at // inclusive\n"
const location = { start: { line: 2, column: 3 }, end: { line: 3, column: 5 } }

function reportOf(...statuses: ReadonlyArray<string>): string {
  const mutants = statuses.map((status): Mutant => ({ status, statusReason: "a crash", replacement: "true", location }))
  return describeReport({ files: { "a.ts": { source, mutants } } })
}

it("the report of mutants lists each that was not killed, and counts it against the score", () => {
  expect(reportOf("Killed", "Timeout", "Ignored", "Survived", "NoCoverage", "RuntimeError").split("\n")).toEqual([
    "a.ts:2:3 survived: now >= at  ->  true",
    "a.ts:2:3 not reached: now >= at  ->  true",
    "a.ts:2:3 error (a crash): now >= at  ->  true",
    "a.ts: 2 of 5 mutants killed (40%), 1 by a timeout",
  ])
})

it("lines without mutants get no score", () => {
  expect(reportOf("Ignored")).toBe("These lines have nothing to mutate.")
})
