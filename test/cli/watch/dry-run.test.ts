import { expect, it } from "vitest"
import { planLines } from "../../../cli/watch/dry-run.ts"
import type { Plan } from "../../../scheduler/plan/plan.ts"

const labelsOf = (...times: ReadonlyArray<number>) => {
  const Steps = times.map((At_ms, i) => ({ At_ms, Action: "start", Service: "web", Slot: i + 1, Node: "worker1" }))
  const lines = planLines({ Steps, Unplaced: [], Duration_ms: 0 } as unknown as Plan)
  return lines.slice(1).map((line) => String(line).trim().split(" ")[0])
}

it("a dry run numbers its steps if the spec has no delays, because their times are unknown", () => {
  expect(labelsOf(0, 0, 0)).toEqual(["1.", "2.", "3."])
})

it("a dry run shows the delays that a spec asks for", () => {
  expect(labelsOf(0, 10_000)).toEqual(["+0s", "+10s"])
})
