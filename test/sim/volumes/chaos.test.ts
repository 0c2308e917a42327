import { expect, it } from "vitest"
import { drawVolumePlan } from "../../../sim/chaos/volumes/plan.ts"
import { runVolumePlan } from "../../../sim/chaos/volumes/run.ts"

it("volumes that move under faults lose no write", () => {
  // In seed 777, a user chooses a home that has not registered yet.
  const runs = [1, 2, 3, 777].map((seed) => runVolumePlan(drawVolumePlan(seed)))
  expect(runs.flatMap(({ failure }) => failure ?? [])).toEqual([])
  expect(runs.some(({ figures }) => figures.moves > 0 && figures.writes > 0)).toBe(true)
})
