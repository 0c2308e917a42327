import { describe, expect, it } from "vitest"
import ProgressReporter from "./progress-reporter.ts"

/** What the reporter writes for files that end in these states, without the times. */
function reportOf(states: ReadonlyArray<"passed" | "failed">, isTTY: boolean): ReadonlyArray<string> {
  const written: Array<string> = []
  const write = (text: string) => written.push(text.replace(/ \(\d+ s\)/, ""))
  const reporter = new ProgressReporter({ output: { isTTY, write } })
  reporter.onTestRunStart(states)
  for (const state of states) reporter.onTestModuleEnd({ state: () => state })
  reporter.onTestRunEnd()
  return written
}

describe("the progress of a test run", () => {
  it("is a line for each tenth of the files in a log", () => {
    const states = Array.from({ length: 30 }, () => "passed" as const)
    const counts = [0, 3, 6, 9, 12, 15, 18, 21, 24, 27, 30]
    expect(reportOf(states, false)).toEqual(counts.map((count) => `${count} of 30 test files have run\n`))
  })

  it("counts the files that have failed", () => {
    expect(reportOf(["failed", "passed", "failed"], false).at(-1)).toBe("3 of 3 test files have run, 2 failed\n")
  })

  it("is one line in a terminal, which is erased at the end", () => {
    const lines = [0, 1, 2].map((count) => `\x1b[K${count} of 2 test files have run\r`)
    expect(reportOf(["passed", "passed"], true)).toEqual([...lines, "\x1b[K"])
  })
})
