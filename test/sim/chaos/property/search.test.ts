import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { plantedBugs } from "../../../../bench/planted/bugs.ts"
import { daemonBugs } from "../../../../bench/planted/daemon-bugs.ts"
import { orchestratorBugs } from "../../../../bench/planted/orchestrator-bugs.ts"
import { replayFile } from "../../../../cli/watch/replay.ts"
import { Random } from "../../../../core/random.ts"
import {
  always,
  assertProperty,
  assertSchedule,
  ChaosError,
  type ClusterSchedule,
  clusterSchedules,
  invariants,
  oneLeaderPerTerm,
  type RaftSchedule,
  raftSchedules,
  type Schedule,
  sometimes,
} from "../../../../sim/chaos/index.ts"
import { Network } from "../../../../sim/network/network.ts"
import { EventQueue } from "../../../../sim/time/event-queue.ts"

const cluster = (...steps: ClusterSchedule["steps"]): ClusterSchedule => ({
  target: "cluster",
  seed: 1,
  managers: 3,
  workers: 0,
  steps,
})

function group(...steps: RaftSchedule["steps"]): RaftSchedule {
  const [base] = fc.sample(raftSchedules(fc, { members: 3, timing: {}, behaviour: {} }), 1)
  return { ...(base as RaftSchedule), steps }
}

describe("default schedules", () => {
  it.each<[string, fc.Arbitrary<Schedule>]>([
    ["clusters", clusterSchedules(fc)],
    ["Raft groups", raftSchedules(fc)],
  ])("of %s reach elections, snapshots, membership changes and partial partitions", (_, schedules) => {
    const third = sometimes("third", (run) => run.raft().elections.length > 2)
    const { coverage, reached, runs } = assertProperty(fc, schedules, [invariants(), third], { numRuns: 100 })
    expect(Object.entries(coverage).filter(([, count]) => count === 0)).toEqual([])
    expect(reached.third).toBeGreaterThanOrEqual(runs / 5)
    expect(coverage.runsWithWritesAcrossLeaders).toBeGreaterThanOrEqual(runs / 3)
  })

  it("keep to the size, the faults and the number of steps that are given", () => {
    for (const { managers, steps } of fc.sample(clusterSchedules(fc, { workers: 1, faults: ["crash"], maxSteps: 3 }))) {
      expect(managers).toBe(3)
      expect(steps.length).toBeLessThanOrEqual(3)
      expect(steps.filter((step) => step.on || !["crash", "stop", "read", "write"].includes(step.do))).toEqual([])
    }
    for (const { size, spares, steps } of fc.sample(raftSchedules(fc, { members: 4, maxSteps: 3 }))) {
      expect([size, spares, steps.length <= 3, steps.some(({ fault }) => fault.type === "change")]).toEqual([
        4,
        0,
        true,
        false,
      ])
    }
  })
})

it.each([0, -1, 1.5])("numRuns: %d is refused", (numRuns) => {
  expect(() => assertProperty(fc, raftSchedules(fc), [invariants()], { numRuns })).toThrow(TypeError)
})

it("a cluster's property goes on beyond its default runs while a case is not reached", () => {
  const seen = new Set<object>()
  const late = sometimes("late", (run) => seen.add(run).size === 53)
  expect(assertProperty(fc, fc.constant({ ...cluster(), managers: 1 }), [late]).runs).toBe(53)
})

it("a check of the user's gets other members if the faults list membership", () => {
  const three = always("three", (run) => run.raft().members.length === 3)
  expect(() => assertProperty(fc, raftSchedules(fc, { faults: ["membership"] }), [three])).toThrow(ChaosError)
})

describe("a step", () => {
  const on = { event: "campaigns", within_ms: 1_000 } as const

  it.each<Schedule>([
    cluster({ do: "transfer", wait_ms: 0 }, { do: "crash", host: "leader", on, for_ms: 50, wait_ms: 100 }),
    group(
      { fault: { type: "transfer" }, run_ms: 0 },
      { fault: { type: "crash", member: 1 }, on, for_ms: 50, run_ms: 100 },
    ),
  ])("hits the member of its event, and ends by itself ($target)", (schedule) => {
    const { steps } = assertSchedule(schedule, [invariants()])
    expect(steps.join("\n")).toMatch(/\((\w+) asks for votes\)\n\S+ \1 crash\w+\n\S+ \1 start/)
  })

  it.each<Schedule>([
    cluster({ do: "messages", message: "any", effect: "drop", count: 100, wait_ms: 4_000 }),
    group({ fault: { type: "messages", message: "any", effect: "drop", count: 100 }, run_ms: 4_000 }),
  ])("that drops messages deposes the leader, and assertSchedule throws ($target)", (schedule) => {
    const checks = [always("a leader", (run) => run.raft().leader !== undefined)]
    expect(() => assertSchedule(schedule, checks)).toThrow(ChaosError)
    assertSchedule({ ...schedule, steps: [] }, checks)
  })

  it.each<Schedule>([
    { ...cluster({ do: "partial-partition", minority: ["worker1"], shape: "deaf", wait_ms: 0 }), workers: 1 },
    cluster({ do: "heal", for_ms: 1, wait_ms: 0 }),
    cluster({ do: "heal", on: { event: "elect" as never, within_ms: 1 }, wait_ms: 0 }),
    cluster({ do: "partial-partition", minority: ["manager1", "manager2"], shape: "deaf", wait_ms: 0 }),
    group({ fault: { type: "messages", message: "votes", effect: "drop", count: 1 }, run_ms: 0 }),
  ])("is refused if it cannot do what it says (%#)", (schedule) => {
    expect(() => assertSchedule(schedule, [invariants()])).toThrow(TypeError)
  })
})

it("a partial partition fails a group whose deaf leader does not step down", () => {
  const leader = assertSchedule(group(), [oneLeaderPerTerm()]).run.world.cluster.leader()?.id ?? 0
  const schedule = group({ fault: { type: "partial-partition", minority: [leader], shape: "deaf" }, run_ms: 0 })
  assertSchedule(schedule, [invariants()])
  expect(() =>
    assertSchedule({ ...schedule, behaviour: { preVote: true, checkQuorum: false } }, [invariants()]),
  ).toThrow("a connected majority had no single steady leader")
})

it("Raft's schedules take the fields of behaviour that have no default", () => {
  const behaviour = { commitAfterOwnSave: true, commitDelay_ms: 5 }
  const [schedule = expect.unreachable()] = fc.sample(raftSchedules(fc, { behaviour }), { numRuns: 1, seed: 1 })
  expect(schedule.behaviour).toMatchObject(behaviour)
  assertSchedule(schedule, [invariants()])
})

it("a storm of messages fails the run at the event limit", () => {
  const storm = group({ fault: { type: "load", writes: 2_000, every_ms: 0 }, run_ms: 100 })
  expect(() => assertSchedule(storm, [oneLeaderPerTerm()], { maxEvents: 1_000 })).toThrow("event limit: more than 1000")
})

it.each([
  ["drop", ["vote 2"]],
  ["delay", ["vote 2", "vote 1"]],
  ["duplicate", ["vote 1", "vote 2", "vote 1"]],
  ["replay", ["vote 1", "vote 1", "vote 2"]],
] as const)("the effect %s hits a single message", (effect, expected) => {
  const queue = new EventQueue()
  const network = new Network<string>(queue, new Random(1))
  const received: Array<string> = []
  network.attach("b", (_, message) => received.push(message))
  network.messageFaults.typeOf = (message) => message.split(" ")[0]
  network.messageFaults.add({ message: "vote", effect, count: 1 })
  for (const message of ["append", "vote 1", "vote 2"]) network.send("a", "b", message)
  queue.runFor(2_000)
  expect(received).toEqual(["append", ...expected])
})

it("the recording of a drawn run replays to the same events", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-search-"))
  vi.stubEnv("DRYDOCK_RECORDINGS", folder)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  for (const schedule of fc.sample(clusterSchedules(fc), 10)) {
    const { cluster } = assertSchedule(schedule, [invariants()]).run
    const { end } = await replayFile(/--replay (\S+)/.exec(cluster.recordingHint())?.[1] ?? "")
    expect(end.status.events.at(-1)).toEqual(cluster.journal.events.at(-1))
  }
})

it.each([
  ["Raft", "raft", plantedBugs],
  ["real daemons", ".", daemonBugs],
  ["the orchestrator", ".", orchestratorBugs],
])("every bug of the benchmark still fits the source of %s", (_, folder, bugs) => {
  const stale = bugs.filter(({ file, right }) => readFileSync(`${folder}/${file}`, "utf8").split(right).length !== 2)
  expect(stale).toEqual([])
})
