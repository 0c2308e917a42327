import fc from "fast-check"
import { describe, expect, it } from "vitest"
import * as chaos from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

const text = `
services:
  web:
    image: nginx
    healthcheck: { test: "true", interval: 5s }
    deploy: { update_config: { order: start-first }, placement: { constraints: [node.role==worker] } }
  db: { image: alpine, command: sleep 9999, volumes: ["data:/data"], deploy: { placement: { constraints: [node.role==worker] } } }
volumes: { data: }`

function setup(cluster: Cluster) {
  // Docker's swarm refuses this, and protects no volume anyway.
  cluster.ask({ op: "volume.default", policy: "per-node" })
  cluster.deploy({ text }, "shop")
  cluster.converge()
  cluster.exec(cluster.running("shop_db")[0], "echo row > /data/rows")
}

const scheduleOf = (...steps: ReadonlyArray<chaos.ClusterStep>): chaos.ClusterSchedule => ({
  target: "cluster",
  seed: 1,
  managers: 1,
  workers: 2,
  steps,
})
const runs = (service: string) =>
  chaos.always<chaos.ClusterRun>(`${service} runs`, ({ cluster }) => cluster.containers(service).length > 0)

function errorOf(act: () => unknown) {
  try {
    act()
  } catch (error) {
    return error as chaos.ChaosError<chaos.ClusterSchedule>
  }
  return expect.unreachable("it passed")
}

describe("the option orchestrator", () => {
  const drains = chaos.clusterSchedules(fc, { managers: 1, workers: 2, faults: ["drain"], maxSteps: 1 })
  const search = (options: chaos.PropertyOptions) =>
    chaos.assertProperty(fc, drains, [runs("shop_web")], { setup, strict: true, numRuns: 15, seed: 1, ...options })

  it("is Drydock by default, and the summary says so", () => {
    expect(search({}).summary).toContain("The orchestrator was Drydock.")
  })

  it("finds Swarm's gap in a drain, and the regression test needs no option to find it again", () => {
    const { message, schedule = scheduleOf() } = errorOf(() => search({ orchestrator: "swarm" }))
    expect(message).toMatch(/^shop_web runs: .*the orchestrator: Docker Swarm.*"orchestrator":"swarm"/s)
    expect(chaos.runSchedule(schedule, [runs("shop_web")], { setup }).failure?.kind).toBe("shop_web runs")
  })

  it("wins over that of a schedule", () => {
    const schedule = { ...scheduleOf(), orchestrator: "swarm" } as const
    const { run } = chaos.runSchedule(schedule, [chaos.noLostWrites()], { orchestrator: "drydock" })
    expect(run.cluster.world.policy.orchestrator).toBe("drydock")
  })

  it("gives a generated schedule Swarm's election timeout", () => {
    const steps = [{ do: "crash", host: "leader", wait_ms: 0 }] as const
    const schedule = { ...scheduleOf(...steps), managers: 3, raftTiming: { election_ms_max: 700 } }
    const fails = (as: "drydock" | "swarm") =>
      chaos.runSchedule(schedule, [chaos.leaderWithin("5s")], { as }).failure?.kind
    expect([fails("drydock"), fails("swarm")]).toEqual([undefined, "a leader after healing"])
  })

  it("leaves out the invariants that Swarm does not keep, and the summary names them", () => {
    const schedules = chaos.clusterSchedules(fc, { workers: 2, faults: ["crash", "partition", "update"] })
    const options = { setup, orchestrator: "swarm", numRuns: 5, seed: 1 } as const
    expect(chaos.assertProperty(fc, schedules, [chaos.invariants()], options).summary).toMatch(
      /The orchestrator was Docker Swarm\. .* not checked: progress in a partial partition, update pace/,
    )
  })

  it("is refused if it is mistyped, or given for a Raft group", () => {
    const checks = [chaos.noLostWrites()]
    expect(() => chaos.runSchedule(scheduleOf(), checks, { orchestrator: "swram" as never })).toThrow(
      /orchestrator.*swarm/,
    )
    expect(() => chaos.assertProperty(fc, chaos.raftSchedules(fc), checks, { orchestrator: "swarm" })).toThrow(
      "orchestrator is for schedules of whole clusters",
    )
  })
})

it("a run takes the other options of Cluster, but none that its schedule sets", () => {
  const inputs: Array<string> = []
  const { run } = chaos.runSchedule(scheduleOf({ do: "crash", host: "worker1", wait_ms: 0 }), [chaos.noLostWrites()], {
    size: { cpus: 2 },
    images: { "acme/missing": { exists: false } },
    observeInput: ({ type }) => inputs.push(type),
    setup: (cluster) => void cluster.deploy({ text: "services: { app: { image: acme/missing } }" }, "shop"),
  })
  run.cluster.run("10s")
  expect(run.cluster.node("worker2").Description.Resources.NanoCPUs).toBe(2e9)
  expect(run.cluster.tasks("shop_app").map(({ Status }) => Status.State)).toContain("rejected")
  expect(inputs).toContain("crash")
  expect(() => chaos.runSchedule(scheduleOf(), [chaos.noLostWrites()], { workers: 5 } as never)).toThrow(/workers/)
})

describe("while a check lets time pass", () => {
  const exit = scheduleOf({ do: "exit", service: "shop_db", wait_ms: 20_000 })
  const sleep = (cluster: Cluster) => cluster.exec(cluster.running("shop_web")[0], "sleep 6")

  it("the others are still judged", () => {
    const slow = chaos.always<chaos.ClusterRun>("slow", ({ cluster }) => sleep(cluster).exitCode === 0)
    expect(chaos.runSchedule(exit, [slow, runs("shop_db")], { setup }).failure?.kind).toBe("shop_db runs")
  })

  it("it cannot hide their failure by catching errors", () => {
    const careless = chaos.always<chaos.ClusterRun>("careless", ({ cluster }) => {
      try {
        sleep(cluster)
      } catch {}
      return true
    })
    expect(chaos.runSchedule(exit, [careless, runs("shop_db")], { setup }).failure?.kind).toBe("shop_db runs")
  })
})

describe("the option afterRun", () => {
  const hasRow = (cluster: Cluster) => cluster.exec(cluster.running("shop_db")[0], "cat /data/rows").stdout === "row\n"
  const failureOf = (steps: ReadonlyArray<chaos.ClusterStep>, afterRun: (cluster: Cluster) => unknown) =>
    chaos.runSchedule(scheduleOf(...steps), [], { setup, afterRun }).failure

  it("gets a cluster that has settled", () => {
    expect(failureOf([{ do: "exit", service: "shop_db", wait_ms: 0 }], hasRow)).toBeUndefined()
  })

  it("finds the row that a failover has left behind", () => {
    const crashes = chaos.clusterSchedules(fc, { managers: 1, workers: 2, faults: ["crash"], maxSteps: 2 })
    const { message } = errorOf(() => chaos.assertProperty(fc, crashes, [], { setup, afterRun: hasRow, seed: 1 }))
    expect(message).toMatch(/^afterRun: it returned false.* worker\d (crashed|stopped)/s)
  })

  it("sees the outage that tests failover, also beside a condition of the user's", () => {
    const { run } = chaos.runSchedule(scheduleOf(), [], { setup, afterRun: hasRow })
    const host = run.cluster.hostOf(run.cluster.running("shop_db")[0]) ?? ""
    const schedule = { ...scheduleOf({ do: "crash", host, wait_ms: 0 }), failover: true }
    const kindWith = (...checks: ReadonlyArray<chaos.Check<chaos.ClusterRun>>) =>
      chaos.runSchedule(schedule, checks, { setup, afterRun: hasRow }).failure?.kind
    expect([kindWith(), kindWith(chaos.always("harmless", () => true))]).toEqual(["afterRun", "afterRun"])
  })

  it("may disturb the cluster without failing a condition", () => {
    const afterRun = (cluster: Cluster) => {
      cluster.failTask(cluster.running("shop_db")[0])
      cluster.converge()
      return hasRow(cluster)
    }
    expect(chaos.runSchedule(scheduleOf(), [runs("shop_db")], { setup, afterRun }).failure).toBeUndefined()
  })

  it("fails with the message of an assertion, and says if the cluster had not converged", () => {
    const drains = ["worker1", "worker2"].map((host) => ({ do: "drain", host, wait_ms: 1_000 }) as const)
    const failure = failureOf(drains, () => expect.unreachable("no row"))
    expect(failure).toMatchObject({
      kind: "afterRun",
      what: expect.stringMatching(/no row.* \(the cluster had not converged\)$/),
    })
  })

  it("is refused if it is async", () => {
    expect(() => failureOf([], async () => false)).toThrow("afterRun must not be async")
  })
})
