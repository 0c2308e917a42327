import { expect, it } from "vitest"
import type { FailureRate } from "../../../core/model/check.ts"
import { RecentRuns } from "../../../nodes/agent/recent-runs.ts"

/** In a story, "x" is a failed run. */
function reportsOf(story: string): ReadonlyArray<string> {
  const all = Array.from(story, (run, endedAt) => ({ endedAt, hasPassed: run !== "x" }))
  const runs = new RecentRuns()
  const reports: Array<FailureRate | undefined> = []
  for (let end = 1; end <= all.length; end++) {
    runs.add(all.slice(0, end).slice(-5))
    const rate = runs.rateAfter(reports.at(-1), () => "")
    if (rate !== reports.at(-1)) reports.push(rate)
  }
  return reports.map((rate) => (rate ? `${rate.Failed}/${rate.Runs}` : "steady"))
}

it.each([
  ["a slow start", [], "xxxxx....."],
  ["one long outage", [], "...xxxxxxxxx..."],
  ["rare failures", [], `${".".repeat(20)}x`.repeat(9)],
  ["a thousand runs of which every second fails", ["3/6"], ".x".repeat(500)],
  ["a repair", ["3/6", "3/10", "steady"], `.x.x.x${".".repeat(40)}`],
])("for %s, a node reports %j", (_, expected, story) => {
  expect(reportsOf(story)).toEqual(expected)
})
