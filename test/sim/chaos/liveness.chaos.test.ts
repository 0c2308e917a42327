import fc from "fast-check"
import { afterEach, describe, expect, it, vi } from "vitest"
import { StatusReporter } from "../../../nodes/agent/status-reporter.ts"
import { Tasks } from "../../../nodes/agent/tasks.ts"
import { Liveness } from "../../../nodes/manager/dispatcher/liveness.ts"
import { ConstraintEnforcer } from "../../../scheduler/orchestrator/enforcer.ts"
import { Reaper } from "../../../scheduler/orchestrator/reaper.ts"
import { ClusterRanking } from "../../../scheduler/placement/ranking.ts"
import { operatorKinds } from "../../../sim/actions/row.ts"
import { clusterSuite } from "../../../sim/chaos/cluster/run.ts"
import {
  always,
  assertProperty,
  assertSchedule,
  type ClusterRun,
  type ClusterSchedule,
  clusterSchedules,
  eventually,
  invariants,
  raftSchedules,
  runSchedule,
  sometimes,
} from "../../../sim/chaos/index.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { randomRuns } from "../../support/runs.ts"

afterEach(() => vi.restoreAllMocks())

const schedule = (...steps: ClusterSchedule["steps"]): ClusterSchedule => ({
  target: "cluster",
  seed: 1,
  managers: 3,
  workers: 2,
  steps,
})

const deploying = (web: object = { deploy: { replicas: 5 } }, others: object = {}) => ({
  setup(cluster: Cluster) {
    const services = { web: { image: "nginx", ...web }, ...others }
    cluster.deploy({ text: JSON.stringify({ services, volumes: { data: {} } }) }, "s", { compat: "spec" })
    cluster.run("10s")
  },
})

const crash = { do: "crash", host: "worker1", wait_ms: 0 } as const
const operations = clusterSchedules(fc, { workers: 2, faults: ["crash", "partition", ...operatorKinds] })

describe("without failover", () => {
  function plant() {
    const { takeSilent } = Liveness.prototype
    vi.spyOn(Liveness.prototype, "takeSilent").mockImplementation(function (this: Liveness) {
      return takeSilent.call(this).slice(0, 0)
    })
  }

  it("a stack's property fails, although its own check would pass once the host is back", () => {
    plant()
    const recovers = eventually<ClusterRun>("it recovers", ({ cluster }) => cluster.converged())
    const crashes = clusterSchedules(fc, { workers: 2, faults: ["crash"], maxSteps: 2 })
    expect(() => assertProperty(fc, crashes, [recovers], deploying())).toThrow(
      /^failover: without .* (is still assigned to|as ready)/,
    )
  })

  it("a written schedule fails its invariants", () => {
    plant()
    expect(runSchedule(schedule(crash), [invariants()], deploying()).failure?.kind).toBe("failover")
  })

  it("the command's seeds fail", () => {
    plant()
    const fails = (seed: number) =>
      clusterSuite.play(clusterSuite.draw(seed)).failure?.what.match(/still assigned|as ready/)
    expect([1, 2, 3, 4, 5, 6, 7, 8].some(fails)).toBe(true)
  })
})

it("the final checks find an agent that does not report a stopped container", () => {
  const { put } = StatusReporter.prototype
  vi.spyOn(StatusReporter.prototype, "put").mockImplementation(function (this: StatusReporter, id, status) {
    if (status.State !== "shutdown") put.call(this, id, status)
  })
  const { failure } = runSchedule(
    schedule({ do: "scale", service: "#0", replicas: 1, wait_ms: 0 }),
    [invariants()],
    deploying(),
  )
  expect(failure?.what).toContain("was told to stop, and has not")
})

describe("the invariants find", () => {
  const shrink = schedule({ do: "scale", service: "#0", replicas: 1, wait_ms: 1_000 })
  const failureOf = (steps: ClusterSchedule, web?: object) =>
    runSchedule(steps, [invariants()], deploying(web)).failure?.what

  it("removed tasks that stay in the store", () => {
    vi.spyOn(Reaper.prototype, "turn").mockImplementation(function* () {})
    expect(failureOf(shrink)).toContain("is never deleted")
  })

  it("stopped containers that are never removed", () => {
    vi.spyOn(Tasks.prototype, "remove").mockReturnValue()
    expect(failureOf(shrink)).toContain("keeps the container")
  })

  it("a failover that takes ten times too long", () => {
    vi.spyOn(Liveness.prototype, "heartbeatTimeout").mockReturnValue(150_000)
    expect(failureOf(schedule({ ...crash, do: "isolate" }))).toContain("still show worker1 as ready")
  })

  it("replicas that are all put on one node", () => {
    const { next } = ClusterRanking.prototype
    let first: ReturnType<typeof next>
    vi.spyOn(ClusterRanking.prototype, "next").mockImplementation(function (this: ClusterRanking) {
      first ??= next.call(this)
      return first
    })
    expect(failureOf(schedule({ do: "scale", service: "#0", replicas: 3, wait_ms: 1_000 }), {})).toContain("has none")
  })

  it("a task that stays on a node that no longer meets its constraints", () => {
    const relabel = schedule({ do: "label", host: "worker1", labels: { old: "yes" }, wait_ms: 1_000 })
    const web = { deploy: { replicas: 5, placement: { constraints: ["node.labels.old!=yes"] } } }
    expect(failureOf(relabel, web)).toBeUndefined()
    vi.spyOn(ConstraintEnforcer.prototype, "turn").mockImplementation(function* () {})
    expect(failureOf(relabel, web)).toContain("against its constraints")
  })

  it("no fault with a node whose clock has passed the end of the certificates", () => {
    expect(
      failureOf(schedule({ do: "clock", host: "worker1", step_ms: 200 * 86_400_000, wait_ms: 3_000 })),
    ).toBeUndefined()
  })
})

it("only some plain schedules pay for the minute at rest, and all with an operator's steps", () => {
  const resting = (schedules: fc.Arbitrary<ClusterSchedule>) =>
    fc.sample(schedules, 400).filter(({ atRest }) => atRest).length
  expect(resting(operations)).toBe(400)
  expect(resting(clusterSchedules(fc))).toSatisfy((count: number) => count > 0 && count < 200)
  expect(assertSchedule({ ...schedule(), atRest: false }, [invariants()], deploying()).run.now).toBeLessThan(30_000)
})

it("a user's condition does not see hosts stay dead for longer than the schedule says", () => {
  const up = always<ClusterRun>("no node is down", ({ cluster }) =>
    cluster.nodes().every(({ Status }) => Status.State !== "down"),
  )
  expect(assertSchedule(schedule(crash), [up, invariants()], deploying()).run.coverage.failovers).toBe(1)
})

it.each<[string, object, object?]>([
  [
    "is pinned to one host",
    { deploy: { placement: { constraints: ["node.hostname==worker1", "node.platform.os==linux"] } } },
  ],
  ["has its data on one host", { volumes: ["data:/data"], deploy: { labels: ["drydock.volume=stay"] } }],
  ["moves with its data", { volumes: ["data:/data"], deploy: { labels: ["drydock.volume=follow"] } }],
  ["needs every host", { ports: [{ target: 80, published: 80, mode: "host" }], deploy: { replicas: 5 } }],
  [
    "has no capacity to start first",
    { deploy: { replicas: 5, placement: { max_replicas_per_node: 1 }, update_config: { order: "start-first" } } },
  ],
  ["never restarts", { deploy: { replicas: 3, restart_policy: { condition: "none" } } }],
  ["restarts after an hour", { deploy: { replicas: 3, restart_policy: { delay: "1h" } } }],
  [
    "gives up after some attempts",
    { image: "alpine", command: "false", deploy: { restart_policy: { max_attempts: 7 } } },
  ],
  ["ends every half minute", { image: "alpine", command: "sleep 30", deploy: { replicas: 2 } }],
  ["never becomes healthy", { healthcheck: { test: "false", interval: "10s" } }],
  ["is a job", { image: "alpine", command: "sleep 40", deploy: { mode: "replicated-job", replicas: 3 } }],
  [
    "waits for another",
    { depends_on: { db: { condition: "service_healthy" } } },
    { db: { image: "nginx", healthcheck: { test: "true" } } },
  ],
])("a correct cluster passes with a service that %s", (_, web, others) => {
  const numRuns = randomRuns(5)
  expect(assertProperty(fc, operations, [invariants()], { ...deploying(web, others), numRuns }).runs).toBe(numRuns)
})

describe("an operator's steps", () => {
  const names = ["drain", "pause", "activate", "scale", "force-update", "rollback", "exit", "oom"]
  const drawnBy = (schedules: fc.Arbitrary<ClusterSchedule>) =>
    names.filter((name) => fc.sample(schedules, 100).some(({ steps }) => steps.some((step) => step.do === name)))

  it("are drawn only if faults lists them, and only for clusters", () => {
    expect(drawnBy(operations)).toEqual(names)
    expect(drawnBy(clusterSchedules(fc, { workers: 2 }))).toEqual([])
    expect(() => raftSchedules(fc, { faults: ["drain"] })).toThrow("unknown kind")
  })

  it("select among what the setup has deployed, and are counted if there is nothing", () => {
    const steps = schedule(
      { do: "rollback", service: "#3", wait_ms: 0 },
      { do: "scale", service: "#3", replicas: 2, wait_ms: 5_000 },
      { do: "exit", container: "#7", wait_ms: 1_000 },
    )
    const killed = sometimes<ClusterRun>("one runs", ({ cluster }) => cluster.containers("s_web").length === 1)
    const { run, reached } = assertSchedule(steps, [killed], deploying())
    expect([run.coverage.skippedSteps, reached]).toEqual([1, ["one runs"]])
  })
})

it("the end of a cut leaves a host isolated, and the end of the isolation connects it to all", () => {
  const links: Array<string> = []
  const watch = always<ClusterRun>("links", ({ cluster, isHealed }) => {
    const now = ["manager1", "manager2"].map((other) => cluster.world.network.connected("worker1", other)).join()
    if (!isHealed && now !== links.at(-1)) links.push(now)
    return true
  })
  const cut = { do: "cut", host: "worker1", other: "manager1", for_ms: 2_000, wait_ms: 1_000 } as const
  assertSchedule(schedule(cut, { do: "isolate", host: "worker1", for_ms: 3_000, wait_ms: 5_000 }), [watch])
  expect(links).toEqual(["false,true", "false,false", "true,true"])
})

it("a condition can read tasks, services and nodes while all managers are down, and while they restart", () => {
  const readable = always<ClusterRun>(
    "readable",
    ({ cluster }) =>
      cluster.tasks("s_web").length >= 5 && cluster.services().length === 1 && cluster.nodes().length === 5,
  )
  const steps = [1, 2, 3].map((n) => ({ ...crash, host: `manager${n}`, wait_ms: 3_000 }))
  expect(runSchedule(schedule(...steps), [readable], deploying()).failure).toBeUndefined()
})
