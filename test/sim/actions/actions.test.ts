import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { type Action, undoFaults } from "../../../sim/actions/table.ts"
import { operationsIn } from "../../../sim/chaos/cluster/operation.ts"
import { clusterSuite } from "../../../sim/chaos/cluster/run.ts"
import {
  type Check,
  type ClusterRun,
  type ClusterStep,
  invariants,
  noSecondCopy,
  raftSchedules,
  runSchedule,
} from "../../../sim/chaos/index.ts"
import { Cluster } from "../../../sim/index.ts"

function setup(cluster: Cluster): void {
  cluster.drain("worker2")
  cluster.deploy(
    { text: "services: { a: { image: nginx, deploy: { placement: { constraints: [node.role==worker] } } } }" },
    "s",
  )
  cluster.converge()
  cluster.activate("worker2")
}

/** The only task of s_a is on worker1. */
function settled(managers = 1): Cluster {
  const cluster = new Cluster({ seed: 1, managers, workers: 2 })
  setup(cluster)
  return cluster
}

const play = (steps: ReadonlyArray<ClusterStep>, check: Check<ClusterRun> = invariants()) =>
  runSchedule({ target: "cluster", seed: 1, managers: 1, workers: 2, spares: 1, steps }, [check], { setup })

const host = "worker1"

it.each<Action>([
  { do: "crash", host },
  { do: "stop", host },
  { do: "shut-down", host },
  { do: "freeze", host },
  { do: "kill-daemon", host },
  { do: "isolate", host },
  { do: "cut", host, other: "leader", oneWay: true },
  { do: "link", host, other: "leader", latency_ms: 60_000 },
  { do: "network", loss: 1 },
  { do: "disk", host: "leader", fault: "full" },
  { do: "cpu", host: "leader", work_us: 1e7 },
  { do: "hang", service: "s_a" },
  { do: "fail-next", host, operation: "start" },
  { do: "registry", host, reachable: false },
  { do: "slow-engine", host, factor: 1_000 },
  { do: "engine-down", host },
  { do: "engine-hangs", host },
])("after recover, nothing is left of the fault $do", (fault) => {
  const cluster = settled()
  cluster.act(fault)
  cluster.recover()
  expect([...undoFaults(cluster.world)].filter((input) => "host" in input)).toEqual([])
  cluster.converge({ within: "30s" })
  cluster.deploy({ text: "services: { b: { image: redis, deploy: { mode: global } } }" }, "t")
  cluster.converge({ within: "30s" })
  expect(cluster.tasks("t_b").map(({ Status }) => Status.State)).toEqual(["running", "running", "running"])
})

it("a schedule can run an operator's commands, and describes each step", () => {
  const { failure, run, steps } = play([
    { do: "join", host: "spare1", role: "worker", wait_ms: 2_000 },
    { do: "drain", host, wait_ms: 100 },
    { do: "promote", host: "worker2", wait_ms: 5_000 },
    { do: "scale", service: "s_a", replicas: 2, wait_ms: 20_000 },
  ])
  expect(failure).toBeUndefined()
  expect(run.cluster.containers("s_a").map((one) => one.host)).toEqual(["spare1", "spare1"])
  expect(steps.slice(0, 4).map((step) => step.replace(/\S+ /, ""))).toEqual([
    "spare1 joins as a worker",
    "node update worker1 (worker, drain)",
    "node promote worker2",
    "service scale s_a=2",
  ])
})

it("a step may name a promoted worker, and a container that has gone", () => {
  const { failure, run, steps } = play([
    { do: "promote", host, wait_ms: 5_000 },
    { do: "write", host, wait_ms: 100 },
    { do: "remove-service", service: "s_a", wait_ms: 20_000 },
    { do: "oom", container: "s_a", wait_ms: 0 },
  ])
  expect([failure, run.acknowledgedWrites]).toEqual([undefined, 1])
  expect(steps[3]).toContain("oom is skipped")
})

it("a schedule can force a new cluster after the quorum is lost", () => {
  const { failure, run } = play([
    { do: "promote", host: "worker2", wait_ms: 5_000 },
    { do: "leave", host: "worker2", force: true, wait_ms: 5_000 },
    { do: "force-new-cluster", host: "manager1", wait_ms: 5_000 },
    { do: "write", host: "manager1", wait_ms: 100 },
  ])
  expect([failure, run.acknowledgedWrites]).toEqual([undefined, 1])
})

it("a step that the cluster refuses is listed with the reason, and counts as skipped", () => {
  const spec = { Name: "s_a", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
  const { steps, run } = play([{ do: "create-service", spec, wait_ms: 1_000 }])
  expect(steps.join("\n")).toMatch(/create-service is refused: .*name conflicts/)
  expect(run.coverage.skippedSteps).toBe(1)
})

describe("a wrong step is refused", () => {
  it.each<[object, string]>([
    [{ do: "toString" }, '"do" of step 1'],
    [{ do: "clock", host, step_ms: "1h" }, "the step_ms of step 1"],
    [{ do: "link", host, other: "leader" }, "needs latency_ms or loss"],
    [{ do: "link", host, other: "leader", loss: 30 }, "the loss of step 1"],
    [{ do: "disk", host, fault: { ful: true } }, "did you mean full?"],
    [{ do: "oom", service: "a" }, "names the service a"],
    [{ do: "oom", container: "s_b" }, "names the container s_b"],
    [{ do: "write", host }, "worker1, which is not a manager"],
    [{ do: "drain", host, at: "worker2" }, "worker2, which is not a manager"],
    [{ do: "request", request: { op: "nosuch" } }, "no request with the op"],
    [{ do: "operation", operation: { kind: "crahs", n: 0, m: 0 } }, "the kind of the operation"],
  ])("in a cluster: %j", (step, why) => {
    expect(() => play([{ ...step, wait_ms: 0 } as ClusterStep])).toThrow(why)
  })

  it.each<[object, string]>([
    [{ type: "crash_leader" }, '"type" of step 1'],
    [{ type: "crash" }, "needs member"],
    [{ type: "isolate", member: 99 }, "the member of step 1"],
    [{ type: "crash-leader", member: 1 }, "unknown option member"],
    [{ type: "network", conditions: { los: 0.3 } }, "did you mean loss?"],
    [{ type: "change", changes: [{ type: "add", id: 1 }] }, "the type of an item"],
  ])("in a Raft group: %j", (fault, why) => {
    const [base] = fc.sample(raftSchedules(fc), { numRuns: 1 })
    expect(() => runSchedule({ ...base, steps: [{ fault, run_ms: 0 }] } as never, [invariants()])).toThrow(why)
  })
})

describe("a second copy", () => {
  it("is listed while its host is cut off, even without its service and without a manager", () => {
    const cluster = settled()
    const hosts = () => cluster.containers("s_a").map((one) => `${one.host} ${one.slot}`)
    cluster.isolate(host)
    cluster.converge()
    expect([cluster.running("s_a").length, hosts()]).toEqual([1, ["worker1 1", "worker2 1"]])
    cluster.removeService("s_a")
    cluster.converge()
    cluster.crash("manager1")
    expect(hosts()).toEqual(["worker1 1"])
    cluster.recover()
    cluster.converge()
    expect(hosts()).toEqual([])
    expect(() => cluster.containers("a")).toThrow("service a not found")
  })

  it.each(["isolate", "freeze"] as const)("is found after the fault %s", (fault) => {
    const { failure } = play([{ do: fault, host, wait_ms: 60_000 }], noSecondCopy("s_a"))
    expect(failure?.what).toBe("s_a.1 runs twice, on worker1 and worker2")
  })

  it("is not reported for a crashed host, or for several replicas", () => {
    const scale = { do: "scale", service: "s_a", replicas: 3, wait_ms: 10_000 } as const
    expect(play([scale, { do: "crash", host, wait_ms: 60_000 }], noSecondCopy()).failure).toBeUndefined()
  })

  it("of a service that never existed cannot be checked", () => {
    expect(() => play([], noSecondCopy("a"))).toThrow("never existed")
  })
})

it.each<[string, ReadonlyArray<ClusterStep>]>([
  ["the leader's clock is set back", [{ do: "clock", host: "leader", step_ms: -20_000, wait_ms: 8_000 }]],
  [
    "a manager whose clock is behind takes over",
    [
      { do: "clock", host: "leader", step_ms: 20_000, wait_ms: 100 },
      { do: "transfer", wait_ms: 8_000 },
    ],
  ],
])("the invariants hold if, during a restart delay, %s", (_, steps) => {
  const exit = { do: "exit", service: "s_a", wait_ms: 1_000 } as const
  const schedule = { target: "cluster", seed: 1, managers: 3, workers: 2, steps: [exit, ...steps] } as const
  const { failure, run } = runSchedule(schedule, [invariants()], { setup })
  expect([failure, run.cluster.containers("s_a").length]).toEqual([undefined, 1])
})

it.each(["crash", "isolate", "freeze"] as const)(
  "converge waits for the replacement of a manager after %s",
  (fault) => {
    const cluster = settled(3)
    cluster[fault]("manager3")
    cluster.converge()
    cluster.demote("manager3")
    cluster.converge()
    cluster.removeNode("manager3")
    cluster.promote("worker2")
    cluster.converge()
    cluster.crash("manager1")
    cluster.converge()
    expect(cluster.raft().canCommit).toBe(true)
  },
)

it.each<Action>([
  { do: "disk", host: "leader", fault: "full" },
  { do: "freeze", host: "leader" },
  { do: "freeze", host },
])("the invariants hold while $do of $host keeps the managers from acting on a stopped engine", (fault) => {
  const steps = [
    { ...fault, wait_ms: 0 },
    { do: "engine-down", host, wait_ms: 300_000 },
  ] as const
  expect(play(steps).failure).toBeUndefined()
})

it("a new leader keeps the parallelism of an update during which the clocks were set back", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  cluster.deploy(
    { text: "services: { a: { image: nginx, deploy: { replicas: 3, update_config: { delay: 20s } } } }" },
    "s",
  )
  cluster.converge()
  const old = cluster.containers().map(({ id }) => id)
  cluster.act({ do: "force-update", service: "s_a" })
  for (const { name } of cluster.world.hosts) cluster.stepClock(name, "-1h")
  cluster.run("25s")
  cluster.transferLeadership()
  cluster.run("10s")
  expect(cluster.containers().filter(({ id }) => old.includes(id))).toHaveLength(1)
})

it("seeds draw freezes, clock steps and disk faults", () => {
  const plans = Array.from({ length: 20 }, (_, seed) => clusterSuite.draw(seed))
  const kinds = plans.flatMap(({ steps }) => steps.map(({ act }) => act.kind))
  expect(kinds).toEqual(expect.arrayContaining(["freeze", "clock", "disk", ...Object.keys(operationsIn("conditions"))]))
})

it("seeds draw shutdowns", () => {
  const plans = Array.from({ length: 40 }, (_, seed) => clusterSuite.draw(seed))
  expect(plans.flatMap(({ steps }) => steps.map(({ act }) => act.kind))).toContain("shut down")
})
