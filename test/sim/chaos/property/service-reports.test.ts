import { expect, it, onTestFinished, vi } from "vitest"
import {
  always,
  assertSchedule,
  type ClusterRun,
  type ClusterSchedule,
  eventually,
  invariants,
} from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

const deploying = (stack: object) => (cluster: Cluster) => {
  cluster.deploy({ text: JSON.stringify(stack) }, "shop")
  cluster.converge()
}

const scheduleOf = (...steps: ClusterSchedule["steps"]) =>
  ({ target: "cluster", seed: 1, managers: 1, workers: 2, steps }) as const

function messageOf(fail: () => unknown): string {
  try {
    fail()
  } catch (error) {
    return (error as Error).message
  }
  return expect.unreachable()
}

const runsAgain = eventually<ClusterRun>("everything runs again", ({ cluster }) => cluster.converged())
const onWorker2 = { placement: { constraints: ["node.hostname == worker2"] } }

it("a failed check of the user's own names the service in its steps and in its diagnosis", () => {
  const deploy = { ...onWorker2, restart_policy: { condition: "none" } }
  const setup = deploying({ services: { billing: { image: "nginx:1.27-alpine", deploy } } })
  const schedule = scheduleOf({ do: "oom", host: "worker2", wait_ms: 1_000 })

  const message = messageOf(() => assertSchedule(schedule, [runsAgain], { orchestrator: "swarm", setup }))

  expect(message).toContain("a container of shop_billing runs out of memory on worker2")
  expect(message).toMatch(/what is wrong at that moment:\n {2}shop_billing.*memory/)
})

it("the steps say that a node stays drained when the faults end", () => {
  const setup = deploying({ services: { billing: { image: "nginx:1.27-alpine", deploy: onWorker2 } } })
  const schedule = scheduleOf({ do: "drain", host: "worker2", wait_ms: 1_000 })

  const message = messageOf(() => assertSchedule(schedule, [runsAgain], { setup }))

  expect(message).toMatch(/all faults end\n.* but worker2 stays drained/)
  expect(message).toMatch(/what is wrong at that moment:\n {2}shop_billing.*worker2/)
})

it("the diagnosis hides a secret that a failing task has printed", () => {
  const command = [
    "sh",
    "-c",
    'trap "echo token $$API_TOKEN is refused; exit 1" TERM; sleep 100 & wait; kill $$$$; wait',
  ]
  const billing = { image: "alpine:3", command, environment: { API_TOKEN: "hunter2hunter2" } }
  const setup = deploying({ services: { billing: { ...billing, deploy: { restart_policy: { condition: "none" } } } } })
  const schedule = scheduleOf({ do: "heal", wait_ms: 120_000 })

  const message = messageOf(() => assertSchedule(schedule, [runsAgain], { setup, strict: true }))

  expect(message).toMatch(/token \S+ is refused/)
  expect(message).not.toContain("hunter2")
})

it("the diagnosis hides a secret that a health check prints before its retries are used up", () => {
  const healthcheck = { test: "echo token $$API_TOKEN is refused; exit 1", interval: "10s", retries: 1_000 }
  const environment = { API_TOKEN: "hunter2hunter2" }
  const services = { billing: { image: "alpine:3", command: ["sleep", "9999"], environment, healthcheck } }
  const setup = (cluster: Cluster): void => void cluster.deploy({ text: JSON.stringify({ services }) }, "shop")
  const schedule = scheduleOf({ do: "heal", wait_ms: 30_000 })

  const message = messageOf(() => assertSchedule(schedule, [runsAgain], { setup, strict: true }))

  expect(message).toContain("fails its health check (exit code 1: token *** is refused)")
  expect(message).not.toContain("hunter2")
})

it.each(["drydock", "swarm"] as const)(
  "as %s, a failed afterRun names a database on an empty volume",
  (orchestrator) => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const db = {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "example" },
      volumes: ["data:/var/lib/postgresql/data"],
    }
    const stack = {
      services: { db: { ...db, deploy: { placement: { constraints: ["node.role == worker"] } } } },
      volumes: { data: {} },
    }
    const setup = (cluster: Cluster): void => {
      if (orchestrator === "drydock") cluster.request({ op: "volume.default", policy: "per-node" })
      cluster.pause("worker1")
      deploying(stack)(cluster)
      cluster.activate("worker1")
    }
    const schedule = scheduleOf({ do: "crash", host: "worker2", wait_ms: 60_000 })

    const message = messageOf(() => assertSchedule(schedule, [], { orchestrator, setup, afterRun: () => false }))

    expect(message).toMatch(/shop_db has moved to worker1 and started on an empty volume.*shop_data stays on worker2/)
  },
)

it("a rollback to an equal spec, which replaces no task, breaks no invariant", () => {
  const setup = (cluster: Cluster): void => {
    cluster.deploy({ path: "examples/testing/shop.yml" }, "shop")
    cluster.converge()
  }
  const steps = [
    { do: "deploy-stack", stack: "shop", version: 101, without: "shop_web", wait_ms: 33_524 },
    { do: "rollback", service: "shop_metrics", wait_ms: 0 },
    { do: "deploy-stack", stack: "shop", version: 103, undo: true, wait_ms: 10_840 },
    { do: "rollback", service: "shop_metrics", wait_ms: 38_467 },
    { do: "rollback", service: "shop_metrics", wait_ms: 0 },
  ] as const
  const schedule = { ...scheduleOf(...steps), seed: 886_813, managers: 3 }

  const { run } = assertSchedule(schedule, [invariants()], { setup, strict: true })

  expect(run.cluster.service("shop_metrics").UpdateStatus?.State).toBe("rollback_completed")
})

it("an update that goes on after a failed pull breaks no invariant", () => {
  const specWith = (Image: string) =>
    ({
      Name: "agent",
      Mode: { Global: {} },
      TaskTemplate: { ContainerSpec: { Image } },
      UpdateConfig: { Parallelism: 1, Order: "stop-first", FailureAction: "continue", MaxFailureRatio: 0 },
    }) as const
  const schedule = scheduleOf(
    { do: "create-service", spec: specWith("nginx:1.25"), wait_ms: 10_000 },
    { do: "fail-next", host: "manager1", operation: "pull", wait_ms: 0 },
    { do: "fail-next", host: "worker1", operation: "pull", wait_ms: 0 },
    { do: "update-service", service: "agent", spec: specWith("nginx:1.26"), wait_ms: 30_000 },
  )

  expect(() => assertSchedule(schedule, [invariants()], { strict: true })).not.toThrow()
})

it("as Swarm, a rollback that begins as a start-first batch stops its old task breaks no invariant", () => {
  const setup = (cluster: Cluster): void => {
    cluster.deploy({ path: "examples/testing/shop.yml" }, "shop")
    cluster.converge()
  }
  const schedule: ClusterSchedule = {
    target: "cluster",
    seed: 551646,
    managers: 3,
    workers: 2,
    raftLimits: { append_bytes_max: 1 },
    raftTiming: { election_ms_max: 1200 },
    failover: true,
    atRest: true,
    writeEvery_ms: 4000,
    steps: [
      {
        do: "create-service",
        spec: {
          Name: "chaos2",
          Mode: { Replicated: { Replicas: 2 } },
          TaskTemplate: { ContainerSpec: { Image: "nginx:1.25" } },
          UpdateConfig: {
            Parallelism: 2,
            Order: "start-first",
            FailureAction: "rollback",
            MaxFailureRatio: 0,
            Monitor: 3000000000,
          },
        },
        wait_ms: 245,
      },
      { do: "engine-hangs", host: "worker2", wait_ms: 0 },
      {
        do: "update-service",
        service: "chaos2",
        spec: {
          Name: "chaos2",
          Mode: { Replicated: { Replicas: 2 } },
          TaskTemplate: { ContainerSpec: { Image: "nginx:1.25", Command: ["sh", "-c", "exit 1"] } },
          UpdateConfig: {
            Parallelism: 2,
            Order: "start-first",
            FailureAction: "rollback",
            MaxFailureRatio: 0,
            Monitor: 3000000000,
          },
        },
        wait_ms: 0,
      },
    ],
    orchestrator: "swarm",
  }

  const { run } = assertSchedule(schedule, [invariants()], { setup, strict: true })

  expect(run.cluster.service("chaos2").UpdateStatus?.State).toBe("rollback_completed")
})

it("a failure while no manager runs says so", () => {
  const setup = deploying({ services: { billing: { image: "nginx:1.27-alpine" } } })
  const schedule = scheduleOf({ do: "crash", host: "manager1", wait_ms: 1_000 })
  const isLed = always<ClusterRun>("a manager leads", ({ cluster }) => cluster.leader() !== undefined)

  const message = messageOf(() => assertSchedule(schedule, [isLed], { setup }))

  expect(message).toMatch(/what is wrong at that moment:\n {2}.*manager/)
})
