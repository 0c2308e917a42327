import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { afterEach, describe, expect, it, vi } from "vitest"
import { replayFile } from "../../../cli/watch/replay.ts"
import {
  always,
  assertProperty,
  ChaosError,
  type ClusterRun,
  clusterSchedules,
  eventually,
  invariants,
  leaderWithin,
  linearizable,
  noLostWrites,
  oneLeaderPerTerm,
  raftSchedules,
  runSchedule,
  type Schedule,
  sometimes,
} from "../../../sim/chaos/index.ts"
import { drawTimeline } from "../../../sim/chaos/timeline.ts"
import { randomRuns } from "../../support/runs.ts"

function failureOf(act: () => unknown): ChaosError {
  try {
    act()
  } catch (error) {
    if (error instanceof ChaosError) return error
    throw error
  }
  throw new Error("the property held")
}

afterEach(() => vi.unstubAllEnvs())

describe.each<[string, fc.Arbitrary<Schedule>]>([
  ["a cluster", clusterSchedules(fc, { workers: 1 })],
  ["a Raft group", raftSchedules(fc)],
])("%s", (_, schedules) => {
  it("passes all ready-made checks, in runs that have elections and writes", () => {
    const checks = [
      oneLeaderPerTerm(),
      leaderWithin("10s"),
      noLostWrites(),
      linearizable(),
      invariants(),
      sometimes("a third election", (run) => run.raft().elections.length >= 3),
      sometimes("two writes", (run) => run.acknowledgedWrites >= 2),
      sometimes("no quorum", (run) => !run.raft().canCommit),
    ]
    const numRuns = randomRuns(300)
    expect(assertProperty(fc, schedules, checks, { numRuns }).runs).toBe(numRuns)
  })

  it("fails a claim that is too strong, and shrinks it to a few steps", () => {
    const { message, schedule } = failureOf(() =>
      assertProperty(fc, schedules, [always("one term", (run) => run.raft().term < 3)]),
    )
    expect(message).toMatch(
      /^one term: it does not hold\n\nshrunk to \d steps? \(run \d+ of fast-check's seed 1\):\n {2}\+\d/,
    )
    expect(schedule?.steps.length).toBeLessThanOrEqual(4)
    const again =
      schedule && runSchedule(JSON.parse(JSON.stringify(schedule)), [always("t", (run) => run.raft().term < 3)])
    expect(again?.failure?.kind).toBe("t")
  })

  it("measures eventually from the healing, also after another check has let time pass", () => {
    const slow = eventually("later", (run) => run.now > 40_000)
    const { message } = failureOf(() => assertProperty(fc, schedules, [slow, leaderWithin(1)]))
    expect(message).toMatch(/^a leader after healing: it did not hold within 1 ms after all faults had ended/)
  })

  it("fails a property whose runs never reach its case", () => {
    const checks = [oneLeaderPerTerm(), sometimes("term 1000", (run) => run.raft().term >= 1_000)]
    expect(() => assertProperty(fc, schedules, checks, { numRuns: 5 })).toThrow('none of 5 runs reached "term 1000"')
  })

  it("refuses a condition that returns no boolean", () => {
    const forgetful = always("x", (() => {}) as never)
    expect(() => assertProperty(fc, schedules, [forgetful])).toThrow('the condition of "x" must return true or false')
  })
})

it("checks a user's stack, and saves a recording of the shrunk failure", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-chaos-"))
  vi.stubEnv("DRYDOCK_RECORDINGS", folder)
  try {
    const { message } = failureOf(() =>
      assertProperty(
        fc,
        clusterSchedules(fc, { workers: 1, faults: ["crash"] }),
        [always("web runs", ({ cluster }) => cluster.running("s_web").length > 0)],
        {
          setup(cluster) {
            cluster.deploy({ text: "services: { web: { image: nginx } }" }, "s")
            cluster.converge()
          },
        },
      ),
    )
    expect(message).toMatch(/shrunk to 1 step .*\n {2}\+[\d.]+s \w+( \(the leader\))? (crashed|stopped)\n/)
    const { end } = await replayFile(/--replay (\S+)/.exec(message)?.[1] ?? "")
    expect(end.status.simulation?.down).toHaveLength(1)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

it.each<[() => unknown, string]>([
  [() => clusterSchedules({ managers: 3 } as never), "takes fast-check first"],
  [() => clusterSchedules(fc, { managers: 0 }), "managers must be a whole number from 1 to 7"],
  [() => raftSchedules(fc, { faults: ["crashes" as never] }), 'unknown kind of fault "crashes"'],
  [() => assertProperty(fc, raftSchedules(fc), []), "takes a list of checks"],
  [() => assertProperty(fc, raftSchedules(fc), [noLostWrites as never]), "takes a list of checks"],
  [() => assertProperty(fc, raftSchedules(fc), [noLostWrites()], { runs: 5 } as never), "unknown option runs"],
  [() => assertProperty(fc, raftSchedules(fc), [noLostWrites()], { setup() {} }), "setup is for schedules of whole"],
])("a wrong argument is refused (%#)", (act, message) => {
  expect(act).toThrow(message)
})

it("a timeline shows which calls overlap, and which have no known outcome", () => {
  const call = (client: string, at: number, end: number | undefined, text: string, isSuspect = false) => ({
    client,
    call: at,
    end,
    text,
    isSuspect,
  })
  expect(
    drawTimeline([call("a", 1, 3, "x := 1"), call("b", 2, undefined, "x := 2"), call("c", 4, 5, "x -> 0", true)]),
  ).toEqual(["a  |---|        x := 1", "b    |.......?  x := 2", "c        |-|    x -> 0   <- impossible"])
})

describe("a property that would test less than it says is refused:", () => {
  const checks = [oneLeaderPerTerm()]
  const withStep = (step: object) => () =>
    runSchedule({ target: "cluster", seed: 1, managers: 1, workers: 0, steps: [step] } as never, checks)
  const never = () => sometimes("a", () => false)

  it.each<[string, () => unknown]>([
    ['"do" of step 1 must be one of', withStep({ do: "crahs", host: "leader", wait_ms: 0 })],
    ["step 1 (crash) needs host", withStep({ do: "crash", wait_ms: 0 })],
    ["the host of step 1", withStep({ do: "crash", host: "worker1", wait_ms: 0 })],
    ["the fault of step 1", withStep({ do: "disk", host: "leader", fault: "ful", wait_ms: 0 })],
    ["wait_ms of step 1 must be milliseconds", withStep({ do: "heal", wait_ms: "30s" })],
    ["must not be async", () => assertProperty(fc, clusterSchedules(fc), checks, { setup: async () => {} })],
    [
      "the setup failed: no machine x",
      () => assertProperty(fc, clusterSchedules(fc), checks, { setup: (c) => c.crash("x") }),
    ],
    ["two sometimes checks", () => assertProperty(fc, clusterSchedules(fc), [never(), never()])],
    ["leaderWithin takes", () => leaderWithin(undefined as never)],
  ])("%s", (why, act) => expect(act).toThrow(why))
})

it("always also looks at the recovery, without another check that waits for it", () => {
  const checks = [always("not healed", (run) => !run.isHealed)]
  expect(() => assertProperty(fc, clusterSchedules(fc), checks)).toThrow("not healed: it does not hold")
})

it("schedules with workers are long enough for a node to be marked down", () => {
  const schedules = clusterSchedules(fc, { managers: 1, workers: 1, faults: ["partition"] })
  const check = always<ClusterRun>("none is down", ({ cluster }) => cluster.node("worker1").Status.State !== "down")
  expect(() => assertProperty(fc, schedules, [check])).toThrow("none is down: it does not hold")
})
