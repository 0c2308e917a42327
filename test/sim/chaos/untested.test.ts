import fc from "fast-check"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import {
  always,
  assertElection,
  assertProperty,
  assertSchedule,
  clusterSchedules,
  type ElectionSpec,
  oneLeaderPerTerm,
  raftSchedules,
} from "../../../sim/chaos/index.ts"
import { withDefaults, withoutDefaults } from "../../../sim/chaos/property/short-schedule.ts"
import type { Cluster } from "../../../sim/index.ts"

const few = { seed: 1, numRuns: 4 }

describe("a search that passes", () => {
  beforeEach(() => void vi.spyOn(console, "warn").mockImplementation(() => {}))
  afterEach(() => void vi.restoreAllMocks())
  const updates = clusterSchedules(fc, { faults: ["update"] }).map((schedule) => ({ ...schedule }))

  it("warns if its updates had no service, also through a map", () => {
    const { summary } = assertProperty(fc, updates, [oneLeaderPerTerm()], few)
    expect(summary).toMatch(/with 0 faults.* Not tested: no fault of the kind "update" took effect\.$/)
    expect(console.warn).toHaveBeenCalledOnce()
  })

  it("counts them, and does not warn, if they had one", () => {
    const setup = (cluster: Cluster) => void cluster.deploy({ text: "services: { web: { image: nginx } }" }, "shop")
    expect(assertProperty(fc, updates, [oneLeaderPerTerm()], { ...few, setup }).summary).toMatch(/with [1-9]\d* faults/)
    expect(console.warn).not.toHaveBeenCalled()
  })

  it("names only the kind that a single member cannot have", () => {
    const schedules = raftSchedules(fc, { members: 1, faults: ["crash", "transfer"] })
    expect(assertProperty(fc, schedules, [oneLeaderPerTerm()], few).summary).toContain('kind "transfer" took')
  })

  it("warns that an election without terms had no late replies", async () => {
    const election: ElectionSpec = {
      timeout_ms: 100,
      checks: ["overlap"],
      faults: ["default", "late-replies"],
      start:
        ({ id }) =>
        () => ({ leads: id === "n1" }),
    }
    expect((await assertElection(fc, election, { numRuns: 20 })).summary).toContain('kind "late-replies" took')
  })
})

describe("a schedule of a Raft group", () => {
  const hasElected = always("has elected", (run) => run.raft().elections.length > 0)

  it("begins its conditions before the first election only with fromStart", () => {
    assertProperty(fc, raftSchedules(fc, { faults: ["crash"] }), [hasElected], few)
    const early = raftSchedules(fc, { faults: ["crash"], fromStart: true })
    expect(() => assertProperty(fc, early, [hasElected], few)).toThrow(/"fromStart":true/)
  })

  it("begins its faults at time zero with fromStart", () => {
    const steps = [{ fault: { type: "crash", member: 1 }, run_ms: 0 }] as const
    const schedule = { target: "raft", seed: 1, size: 3, clients: [], fromStart: true, steps } as const
    expect(assertSchedule(schedule, [oneLeaderPerTerm()]).steps[0]).toMatch(/^\+0\.000s/)
  })

  it("is the same after its defaults are left out and filled in", () => {
    fc.assert(
      fc.property(
        raftSchedules(fc),
        (schedule) => void expect(withDefaults(withoutDefaults(schedule))).toEqual(schedule),
      ),
    )
  })

  it("is printed in a short form that fails at the same moment", async () => {
    const checks = [always("one election", (run) => run.raft().elections.length < 2)]
    const search = async () => assertProperty(fc, raftSchedules(fc), checks, { seed: 1 })
    const lines: Array<string> = (await search().catch((error) => error)).message.split("\n")
    const printed = lines.at(-1) ?? ""
    expect(printed.length).toBeLessThan(500)
    expect(() => assertSchedule(JSON.parse(printed), checks)).toThrow(
      lines.find((line) => line.endsWith("check fails")),
    )
  })
})
