import fc from "fast-check"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { defineMachine } from "../../../../raft/machine/definition.ts"
import {
  always,
  assertElection,
  assertProperty,
  assertSchedule,
  clusterSchedules,
  type ElectionSpec,
  invariants,
  linearizable,
  noLostWrites,
  oneLeaderPerTerm,
  raftSchedules,
} from "../../../../sim/chaos/index.ts"
import { withDefaults, withoutDefaults } from "../../../../sim/chaos/property/short-schedule.ts"
import type { Cluster } from "../../../../sim/index.ts"
import { assertMachine, machineSchedules } from "../../../../sim/state-machine/index.ts"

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

  it.each([
    ["snapshot", 0],
    ["any", 1],
  ] as const)("counts a loss of %s messages as %d faults in a quiet run", (message, count) => {
    const loss = { message, effect: "drop", count: 1 } as const
    const group = {
      target: "raft",
      seed: 1,
      size: 3,
      clients: [],
      steps: [{ fault: { type: "messages", ...loss }, run_ms: 1_000 }],
    } as const
    const cluster = {
      target: "cluster",
      seed: 1,
      managers: 3,
      workers: 0,
      steps: [{ do: "messages", ...loss, wait_ms: 1_000 }],
    } as const
    for (const schedule of [group, cluster])
      expect([...assertSchedule(schedule, [oneLeaderPerTerm()]).run.effects]).toHaveLength(count)
  })

  it.each([true, false])(
    "warns of an election's faults of links only if its nodes are silent: %s",
    async (isSilent) => {
      const start: ElectionSpec["start"] = ({ id, peers, send }) => {
        if (!isSilent) for (const peer of peers) setInterval(() => send(peer, "hello"), 200)
        return () => ({ leads: id === "n1" })
      }
      const election: ElectionSpec = { timeout_ms: 100, checks: ["overlap"], faults: ["drop", "partition"], start }
      const { summary } = await assertElection(fc, election, { seed: 1, numRuns: 20 })
      expect(/kind (.*) took/.exec(summary)?.[1]).toBe(isSilent ? '"drop" or "partition"' : undefined)
    },
  )

  it("sums up the runs of a machine, and names a kind that was filtered out", () => {
    const counter = defineMachine({ initial: 0, commands: { add: (n: number) => [n + 1, n] }, queries: {} })
    const schedules = machineSchedules(fc, counter, () => fc.constant<["add"]>(["add"]), {
      faults: ["crash", "answer", "clock"],
    }).map((schedule) => ({ ...schedule, steps: schedule.steps.filter(({ type }) => type !== "clock") }))
    const { summary } = assertMachine(fc, counter, schedules, [], { seed: 1, numRuns: 20 })
    expect(summary).toMatch(/in 20 runs, with [1-9]\d* faults.* kind "clock" took/)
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

describe("a schedule of a cluster with fromStart", () => {
  const early = clusterSchedules(fc, { fromStart: true })

  it("begins its conditions and faults before the first election", () => {
    const hasElected = always("has elected", (run) => run.raft().elections.length > 0)
    expect(() => assertProperty(fc, early, [hasElected], few)).toThrow(/"fromStart":true/)
    const steps = [{ do: "crash", host: "manager1", wait_ms: 0 }] as const
    const schedule = {
      target: "cluster",
      seed: 1,
      managers: 3,
      workers: 1,
      writeEvery_ms: 500,
      fromStart: true,
      steps,
    } as const
    expect(assertSchedule(schedule, [invariants()]).steps[0]).toMatch(/^\+0\.000s/)
  })

  it("still has writes to judge", () => {
    const { coverage } = assertProperty(fc, early, [invariants(), noLostWrites(), linearizable()], {
      seed: 1,
      numRuns: 10,
    })
    expect(coverage.acknowledgedWrites).toBeGreaterThan(0)
  })

  it("lets a first vote that is saved late restart the election timer", () => {
    const steps = [
      { do: "messages", message: "any", effect: "delay", count: 500, share: 0.5, late_ms: 300, wait_ms: 0 },
      { do: "disk", host: "manager2", fault: "slow", wait_ms: 730 },
    ] as const
    const cluster = {
      target: "cluster",
      seed: 498148,
      managers: 5,
      workers: 0,
      raftTiming: { election_ms_max: 700 },
    } as const
    const raftLimits = { snapshotInterval_entries: 5, tail_entries: 0 }
    assertSchedule({ ...cluster, raftLimits, atRest: false, writeEvery_ms: 1000, fromStart: true, steps }, [
      invariants(),
    ])
  })

  it("refuses a setup", () => {
    expect(() => assertProperty(fc, early, [invariants()], { setup() {} })).toThrow("a setup needs a leader")
  })
})
