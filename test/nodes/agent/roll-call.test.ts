import { expect, it } from "vitest"
import { RollCallAnswer } from "../../../nodes/agent/roll-call.ts"
import { StatusReporter } from "../../../nodes/agent/status-reporter.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"

const status = (State: "running" | "failed") => ({ Timestamp: "2027-01-01T00:00:00Z", State })

it("a roll call is answered once the earlier reports are committed, although there are new ones", () => {
  const reports = new StatusReporter(defaultAgentTiming)
  reports.put("a", status("running"))
  reports.take(0, "session")
  reports.put("a", status("failed"))
  const answer = new RollCallAnswer(0, 0, undefined)
  expect(answer.isDue(0, reports)).toBe(false)

  reports.confirmed(1)
  expect(answer.isDue(0, reports)).toBe(false)

  reports.take(1_000, "session")
  for (const task of ["a", "b"]) reports.put(task, status("failed"))
  reports.confirmed(2)
  expect(answer.isDue(1_000, reports)).toBe(true)
})

it.for([
  [10, 10],
  [6_000, 7_000],
] as const)("if the engine responds after %i ms, a roll call is answered after %i", ([repliedAt, dueAt]) => {
  const reports = new StatusReporter(defaultAgentTiming)
  const answer = new RollCallAnswer(0, 0, 7)
  answer.engineReplied(0, 6)
  expect(answer.isDue(repliedAt, reports)).toBe(false)
  answer.engineReplied(repliedAt, 7)
  expect(answer.isDue(repliedAt, reports)).toBe(dueAt === repliedAt)
  expect(answer.isDue(dueAt, reports)).toBe(true)
})
