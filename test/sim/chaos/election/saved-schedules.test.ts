// recorded/schedules.json has schedules that were drawn when healthy links could still be slow, and what happened in them.
import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { runElection } from "../../../../sim/chaos/election/run.ts"
import type { ElectionSchedule } from "../../../../sim/chaos/index.ts"
import { correctElections } from "../../../../testbed/elections.ts"

const saved: Array<{ name: string; schedule: ElectionSchedule; log: Array<string> }> = JSON.parse(
  readFileSync(new URL("recorded/schedules.json", import.meta.url), "utf8"),
)

it.each(saved)("a saved schedule of $name replays to the millisecond", async ({ name, schedule, log }) => {
  const outcome = await runElection(correctElections[name] ?? expect.unreachable(), schedule)
  expect(outcome.log).toEqual(log)
})
