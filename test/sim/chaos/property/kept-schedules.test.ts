import fc from "fast-check"
import { expect, it } from "vitest"
import type { FaultKind } from "../../../../sim/actions/row.ts"
import {
  always,
  assertProperty,
  assertSchedule,
  ChaosError,
  type Check,
  type ClusterRun,
  type ClusterSchedule,
  type ClusterStep,
  clusterSchedules,
  eventually,
  runSchedule,
} from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

const nginx = { image: "nginx:1.27" }

const deploying = (services: object) => ({
  setup(cluster: Cluster) {
    cluster.deploy({ text: JSON.stringify({ services, volumes: { data: {} } }) }, "shop")
    cluster.converge()
  },
})

const keepsItsTasks = always<ClusterRun>("web keeps its tasks", ({ cluster }) =>
  cluster.tasks("shop_web").every(({ DesiredState }) => DesiredState === "running"),
)

function printedSchedule(kind: FaultKind, services: object): ClusterSchedule {
  const schedules = clusterSchedules(fc, { managers: 1, workers: 1, faults: [kind] })
  try {
    assertProperty(fc, schedules, [keepsItsTasks], { ...deploying(services), seed: 1 })
  } catch (error) {
    if (!(error instanceof ChaosError)) throw error
    const printed = JSON.parse(error.message.split("\n").at(-1) ?? "")
    expect(error.schedule).toEqual(printed)
    return printed
  }
  return expect.unreachable()
}

it.each<[string, FaultKind, object, object]>([
  ["service", "update", nginx, { service: "shop_web" }],
  ["replica", "kill", nginx, { container: "shop_web.1" }],
  [
    "global task",
    "kill",
    { ...nginx, deploy: { mode: "global" } },
    { container: "shop_web", host: expect.any(String) },
  ],
  ["stack", "deploy", nginx, { stack: "shop" }],
])("a printed schedule names its %s, and still fails once the stack has other services", (_, kind, web, names) => {
  const schedule = printedSchedule(kind, { web })

  expect(schedule.steps).toMatchObject([names])
  expect(JSON.stringify(schedule)).not.toContain('"#')
  for (const services of [
    { admin: nginx, web },
    { admin: nginx, web, worker: nginx },
  ])
    expect(runSchedule(schedule, [keepsItsTasks], deploying(services)).failure?.kind).toBe(keepsItsTasks.name)
})

/** A pid file on its volume blocks this service's start after a power cut. */
const jobs = {
  image: "alpine:3.20",
  volumes: ["data:/run/app"],
  command: ["sh", "-c", "test -f /run/app/pid && exit 1; touch /run/app/pid; sleep infinity"],
}
const allRun = eventually<ClusterRun>("all tasks run", ({ cluster }) => cluster.converged(), { within: "20s" })

const crashes = clusterSchedules(fc, { managers: 1, workers: 1, faults: ["crash"], maxFaults: 1 })

function keptCrash(check: Check<ClusterRun>, services: object): ClusterSchedule {
  try {
    assertProperty(fc, crashes, [check], { ...deploying(services), seed: 1, numRuns: 4 })
  } catch (error) {
    if (error instanceof ChaosError && error.schedule) return error.schedule
    throw error
  }
  return expect.unreachable()
}

const scheduleOf = (...steps: ReadonlyArray<ClusterStep>): ClusterSchedule => ({
  target: "cluster",
  seed: 1,
  managers: 1,
  workers: 2,
  steps,
})

it("a printed crash aims at the service that fails, among those on its host, and has no setting that it does not need", () => {
  const schedule = keptCrash(allRun, { a: nginx, b: nginx, c: nginx, jobs })

  expect(schedule).toEqual({
    target: "cluster",
    seed: expect.any(Number),
    managers: 1,
    workers: 1,
    steps: [expect.objectContaining({ do: "crash", host: "host of shop_jobs" })],
  })
  for (const more of [{}, { a: nginx }, { a: nginx, b: nginx, mailer: nginx }])
    expect(runSchedule(schedule, [allRun], deploying({ ...more, jobs })).failure?.kind).toBe(allRun.name)
})

it("a printed crash keeps its host if the failure depends on that host", () => {
  const isUp = always<ClusterRun>("worker1 is up", ({ cluster }) => cluster.world.host("worker1")?.running === true)

  expect(keptCrash(isUp, { a: nginx, b: nginx }).steps).toMatchObject([{ host: "worker1" }])
})

it("a printed schedule keeps a setting that its failure needs", () => {
  const hasNoWrite = always<ClusterRun>("no write", ({ acknowledgedWrites }) => acknowledgedWrites === 0)

  expect(Object.keys(keptCrash(hasNoWrite, { a: nginx }))).toEqual([
    "target",
    "seed",
    "managers",
    "workers",
    "writeEvery_ms",
    "steps",
  ])
})

it("a step hits the host of a replica wherever that runs, and its fault ends on the same host", () => {
  fc.assert(
    fc.property(fc.nat(), fc.constantFrom(1, 2), (seed, slot) => {
      let host: string | undefined
      const setup = (cluster: Cluster): void => {
        deploying({ web: { ...nginx, deploy: { replicas: 2 } } }).setup(cluster)
        host = cluster.containers("shop_web").find((container) => container.slot === slot)?.host
      }
      const step = { do: "isolate", host: `host of shop_web.${slot}`, for_ms: 25_000, wait_ms: 26_000 } as const

      const { steps } = runSchedule({ ...scheduleOf(step), seed }, [allRun], { setup })

      expect(steps.slice(0, 2)).toEqual([expect.stringContaining(` ${host} `), expect.stringContaining(` ${host} `)])
    }),
    { numRuns: 5 },
  )
})

it("a step finds the host of a service whose task is down", () => {
  const host = "host of shop_web"
  const schedule = scheduleOf({ do: "crash", host, wait_ms: 1_000 }, { do: "start", host, wait_ms: 0 })

  const { run } = runSchedule(schedule, [allRun], deploying({ web: nginx }))

  expect([run.hitHosts.size, run.coverage.skippedSteps, run.steps[1]]).toEqual([
    1,
    0,
    expect.stringContaining([...run.hitHosts].join()),
  ])
})

it.each(["shop_wbe", "shop_web.2", "shop_idle"])(
  "a step at the host of %s, which has never run, is an error",
  (name) => {
    const schedule = scheduleOf({ do: "crash", host: `host of ${name}`, wait_ms: 0 })

    expect(() =>
      assertSchedule(schedule, [allRun], deploying({ web: nginx, idle: { ...nginx, deploy: { replicas: 0 } } })),
    ).toThrow(
      `the step crash aims at the host of ${name}, but no such service or replica has run. Tasks have run for shop_web`,
    )
  },
)
