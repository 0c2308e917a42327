import { createHash } from "node:crypto"
import fc from "fast-check"
import { expect, it } from "vitest"
import { routineKinds } from "../../../sim/actions/row.ts"
import { type ClusterScheduleOptions, clusterSchedules } from "../../../sim/chaos/index.ts"
import { checkSchedule } from "../../../sim/chaos/property/check-schedule.ts"

const single = ["crash", "partition", "drain", "scale", "kill", "deploy"] as const
const faults = [...single, ...routineKinds]

const draw = (options: ClusterScheduleOptions) =>
  fc.sample(clusterSchedules(fc, { workers: 2, ...options }), { seed: 1, numRuns: 200 })

/** Without `cleanStops`, which is not drawn, but follows from the steps. */
const sample = (options: ClusterScheduleOptions) => draw(options).map(({ cleanStops: _, ...drawn }) => drawn)

it("a schedule asks for clean stops if it has a stop", () => {
  for (const { steps, cleanStops = false } of draw({ faults: ["crash"] }))
    expect(cleanStops).toBe(steps.some((step) => step.do === "stop"))
})

it("a saved seed draws the schedules that it drew before", () => {
  const digest = createHash("sha256")
    .update(JSON.stringify(sample({ faults: single })))
    .digest("hex")
  expect(digest.slice(0, 16)).toBe("a33ebffef8f67e8a")
})

it("routines only add steps to the end of a seed's schedules", () => {
  const before = sample({ faults: single })
  const beginnings = sample({ faults }).map((schedule, i) => ({
    ...schedule,
    steps: schedule.steps.slice(0, before[i]?.steps.length),
  }))
  expect(beginnings).toEqual(before)
})

it.each([
  ["create", "create-service"],
  ["maintenance", "engine-down"],
  ["replace-node", "join"],
] as const)("only the kind %s draws the step %s", (kind, name) => {
  const drawing = routineKinds.filter((other) =>
    sample({ faults: [other] }).some(({ steps }) => steps.some((step) => step.do === name)),
  )
  expect(drawing).toEqual([kind])
})

it.each([0, 2])("with %i workers, routines are valid steps within maxSteps and maxWait", (workers) => {
  for (const schedule of sample({ faults, workers, maxSteps: 10, maxWait: "2s" })) {
    checkSchedule(schedule)
    expect(schedule.steps.length).toBeLessThanOrEqual(10)
    expect(schedule.steps.filter(({ wait_ms }) => wait_ms > 2_000)).toEqual([])
  }
})

it("shrinking keeps the creation of a service that a later step needs", () => {
  const neverUpdates = fc.property(clusterSchedules(fc, { faults }), ({ steps }) =>
    steps.every((step) => step.do !== "update-service"),
  )
  const [shrunk] = fc.check(neverUpdates, { seed: 1 }).counterexample ?? []
  expect(shrunk?.steps.map((step) => step.do)).toEqual(["create-service", "update-service"])
})
