import fc from "fast-check"
import { expect, it } from "vitest"
import {
  always,
  assertProperty,
  type ClusterRun,
  type ClusterSchedule,
  clusterSchedules,
  eventually,
  outageAtMost,
  type PropertyOptions,
  runSchedule,
} from "../../../../sim/chaos/index.ts"
import { HostTour } from "../../../../sim/chaos/property/host-tour.ts"
import { inContext } from "../../../../sim/chaos/property/schedule-arbitrary.ts"
import type { Cluster } from "../../../../sim/index.ts"

const hosts = ["manager1", "manager2", "manager3", "worker1", "worker2", "worker3"]

/** The schedules of the manual's property. */
const oneFault = clusterSchedules(fc, { workers: 3, faults: ["crash"], maxFaults: 1 })

/** The same limit, as a filter. */
const oneCrash = clusterSchedules(fc, { workers: 3, faults: ["crash"], maxSteps: 6 }).filter(
  ({ steps }) => steps.filter((step) => step.do === "crash" || step.do === "stop").length <= 1,
)

const placement = { leader: "manager2", services: [["worker1", "worker2"], ["worker3"]] }

const drawn = (schedules: fc.Arbitrary<ClusterSchedule>, seed: number, numRuns = 10) =>
  fc.sample(
    inContext(fc, schedules, {
      keepsMembers: true,
      listed: new Set(),
      tour: new HostTour({ survey: () => placement }),
    }),
    {
      seed,
      numRuns,
    },
  )

const lostFirst = (runs: Array<ClusterSchedule>): Array<string> =>
  runs.flatMap(({ steps: [first] }) => (first && "host" in first && first.settleAfter_ms && first.host) || [])

const pinnedTo = (host: string): PropertyOptions => ({
  numRuns: 10,
  setup(cluster: Cluster) {
    const deploy = { placement: { constraints: [`node.hostname == ${host}`] } }
    cluster.deploy({ text: JSON.stringify({ services: { web: { image: "nginx:1.27", deploy } } }) }, "shop")
    cluster.converge()
  },
})

it("the first six runs of the manual's property lose the six hosts, whatever the seed", () => {
  fc.assert(
    fc.property(fc.integer(), fc.constantFrom(oneFault, oneCrash), (seed, schedules) => {
      expect(lostFirst(drawn(schedules, seed, 6)).sort()).toEqual(hosts)
    }),
  )
})

it("no run has more than maxFaults faults, and some have that many", () => {
  const countFaults = ({ steps }: ClusterSchedule) =>
    steps.filter((step) => !/^(read|write|heal)$/.test(step.do)).length
  fc.assert(
    fc.property(fc.integer(), fc.integer({ min: 1, max: 3 }), (seed, maxFaults) => {
      const runs = drawn(clusterSchedules(fc, { workers: 3, maxFaults }), seed, 20)

      expect(Math.max(...runs.map(countFaults))).toBe(maxFaults)
    }),
    { numRuns: 20 },
  )
  expect(() => clusterSchedules(fc, { maxFaults: 0 })).toThrow("maxFaults must be a whole number from 1")
})

it.each([
  ["drydock", "crash"],
  ["drydock", "partition"],
  ["drydock", "freeze"],
  ["swarm", "crash"],
] as const)("in %s, the managers see each host Down with faults of the kind %s", (orchestrator, kind) => {
  const down = new Set<string>()
  const notes = always<ClusterRun>("notes the nodes that are down", ({ cluster }) => {
    for (const { Status, Description } of cluster.world.bestStore()?.all("nodes") ?? [])
      if (Status.State === "down") down.add(Description.Hostname)
    return true
  })
  const schedules = clusterSchedules(fc, { workers: 3, faults: [kind], maxSteps: 1 })

  const { summary } = assertProperty(fc, schedules, [notes], { orchestrator, setup() {}, numRuns: 6, seed: 1 })

  expect([...down].sort()).toEqual(hosts)
  expect(summary).not.toContain("No fault has hit")
})

it("a service that is pinned to one worker fails with the one step that loses it", () => {
  const runs = always<ClusterRun>("a replica runs", ({ cluster }) => cluster.running("shop_web").length >= 1)

  expect(() => assertProperty(fc, oneCrash, [runs], { ...pinnedTo("worker2"), seed: 1 })).toThrow(
    /shrunk to 1 step .*\n.* worker2 (crashed|stopped)\n/,
  )
})

it("a filter may spare a host, which the summary then names", () => {
  const sparing = oneCrash.filter(({ steps }) => steps.every((step) => !("host" in step) || step.host !== "worker2"))

  const { summary } = assertProperty(fc, sparing, [always("anything", () => true)], { ...pinnedTo("worker2"), seed: 1 })

  expect(summary).toMatch(/faults\. No fault has hit worker2\. /)
})

it("no run loses a host unless the faults allow it, or for longer than maxWait", () => {
  const steps = (options: object) =>
    drawn(clusterSchedules(fc, { workers: 3, ...options }), 1).flatMap(({ steps }) => steps)

  expect(steps({ faults: ["update", "link"] }).filter((step) => /crash|isolate|freeze/.test(step.do))).toEqual([])
  expect(Math.max(...steps({ maxWait: "3s" }).map(({ wait_ms }) => wait_ms))).toBe(3_000)
})

it("no run has more than maxSteps steps", () => {
  const runs = drawn(clusterSchedules(fc, { workers: 3, maxSteps: 2 }), 1)
  expect(Math.max(...runs.map(({ steps }) => steps.length))).toBe(2)
})

it("runs without a fault are rare, and the only ones if no fault is allowed", () => {
  const hasFault = ({ steps }: ClusterSchedule) => steps.some((step) => !/^(read|write|start)$/.test(step.do))

  expect(fc.sample(oneCrash, { seed: 1, numRuns: 1_000 }).filter((run) => !hasFault(run)).length).toBeLessThan(10)
  expect(fc.sample(clusterSchedules(fc, { faults: [] }), { seed: 1, numRuns: 10 }).filter(hasFault)).toEqual([])
})

const deploying =
  (services: object) =>
  (cluster: Cluster): void => {
    cluster.deploy({ text: JSON.stringify({ services, volumes: { data: {} } }) }, "shop")
    cluster.converge()
  }

const nginx = (deploy: object = {}, more: object = {}) => ({
  image: "nginx:1.27",
  deploy: { placement: { constraints: ["node.role == worker"] }, ...deploy },
  ...more,
})
const large = { resources: { reservations: { memory: "5G" } } }
const database = {
  ...nginx(),
  image: "postgres:17",
  environment: { POSTGRES_PASSWORD: "secret" },
  volumes: ["data:/var/lib/postgresql/data"],
}
const lossOnly = clusterSchedules(fc, { managers: 1, workers: 2, faults: ["crash"], maxSteps: 1 })
const converges = eventually<ClusterRun>("it converges", ({ cluster }) => cluster.converged())

it("the host of a single replica is lost first, then the leader, and both with the settings that placed them", () => {
  fc.assert(
    fc.property(fc.integer(), (seed) => {
      const runs = drawn(oneCrash, seed, 6)

      expect(lostFirst(runs).slice(0, 2)).toEqual(["worker3", "manager2"])
      expect(new Set(runs.slice(0, 4).map(({ seed }) => seed)).size).toBe(1)
    }),
  )
})

it.each([1, 2, 3, 4, 5])("the first run loses a single replica wherever the setup has placed it (seed %i)", (seed) => {
  const runs = always<ClusterRun>("a replica runs", ({ cluster }) => cluster.running("shop_web").length >= 1)

  expect(() => assertProperty(fc, oneCrash, [runs], { setup: deploying({ web: nginx() }), seed, numRuns: 1 })).toThrow(
    /^a replica runs/,
  )
})

it("a host stays away for longer than an outage may last, even beyond the time for settling", () => {
  const setup = deploying({ web: nginx(large, { ports: ["8080:80"] }), search: nginx(large) })
  const outage = outageAtMost("http://manager1:8080/", "6m", { rate: 0.2 })

  expect(() => assertProperty(fc, lossOnly, [outage], { setup, seed: 1, numRuns: 2 })).toThrow(
    /was down for more than 360000 ms.*shrunk to 1 step/s,
  )
})

it("a host stays away until a slow replacement runs, and then returns", () => {
  const slow = nginx({ restart_policy: { delay: "90s" } })
  let away_ms = 0
  let lostAt: number | undefined
  const notes = always<ClusterRun>("notes the time", ({ cluster, now }) => {
    if (cluster.world.hosts.every(({ running }) => running)) return true
    lostAt ??= now
    away_ms = now - lostAt
    return true
  })

  assertProperty(fc, lossOnly, [notes], { setup: deploying({ web: slow }), seed: 1, numRuns: 1 })

  expect(away_ms).toBeGreaterThan(90_000)
  expect(away_ms).toBeLessThan(130_000)
})

it("a filter that refuses long faults gets short losses", () => {
  const short = oneCrash.filter(({ steps }) => steps.every(({ for_ms = 0 }) => for_ms <= 30_000))

  expect(lostFirst(drawn(short, 1, 6)).sort()).toEqual(hosts)
})

it.each([
  ["it waits for its data", { app: database }],
  ["no other node has capacity for it", { app: nginx(large), other: nginx(large) }],
  ["no other node meets its constraints", { app: nginx({ placement: { constraints: ["node.hostname == worker2"] } }) }],
  ["the managers have no quorum", { app: nginx({ placement: { constraints: ["node.role == manager"] } }) }],
  ["its restart policy allows no new task", { app: nginx({ restart_policy: { condition: "none" } }) }],
])("the summary names a service that stayed down because %s", (reason, services) => {
  const checks = reason.includes("restart policy") ? [always("anything", () => true)] : [converges]

  const { summary } = assertProperty(fc, lossOnly, checks, { setup: deploying(services), seed: 1, numRuns: 3 })

  expect(summary).toMatch(new RegExp(` Without [^.]+, shop_app stayed down: ${reason}\\. `))
})

it("a client that keeps failing while its database waits for its data has converged soon after that is back", () => {
  const healthcheck = { test: "pg_isready -h db", interval: "15s" }
  const onManager = { placement: { constraints: ["node.role == manager"] } }
  const api = { image: "postgres:17", command: "sleep infinity", healthcheck, deploy: onManager }
  const steps = [{ do: "crash", host: "worker1", settleAfter_ms: 20_000, wait_ms: 300_000 }] as const
  const schedule = { target: "cluster", seed: 1, managers: 1, workers: 1, steps } as const

  const { failure, run } = runSchedule(schedule, [converges], { setup: deploying({ db: database, api }) })

  expect(run.cluster.tasks("shop_api").filter(({ Status }) => Status.State === "failed").length).toBeGreaterThan(1)
  expect(failure).toBeUndefined()
})

it("the summary names no service that has failed over", () => {
  const setup = deploying({ web: nginx(), agent: nginx({ mode: "global" }) })

  expect(assertProperty(fc, lossOnly, [converges], { setup, seed: 1, numRuns: 3 }).summary).not.toContain("stayed down")
})

it("always goes on until the replacement runs, however long after the faults that is", () => {
  const setup = deploying({ web: nginx({ restart_policy: { delay: "40s" } }) })
  const steps = [{ do: "exit", service: "shop_web", wait_ms: 0 }] as const
  const stays = always<ClusterRun>(
    "no other task runs",
    ({ cluster }) => cluster.running("shop_web").length === 0 || cluster.tasks("shop_web").length === 1,
  )

  const { failure } = runSchedule({ target: "cluster", seed: 1, managers: 1, workers: 1, steps }, [stays], { setup })

  expect(failure?.kind).toBe("no other task runs")
})

it.each([
  ["a crash loop", { do: "deploy-stack", stack: "shop", version: 1, broken: "shop_web", wait_ms: 0 }],
  ["a task without a node", { do: "drain", host: "worker1", wait_ms: 0 }],
] as const)("always does not wait five minutes for %s", (_, step) => {
  const schedule = { target: "cluster", seed: 1, managers: 1, workers: 1, steps: [step] } as const

  const { run } = runSchedule(schedule, [always("anything", () => true)], { setup: deploying({ web: nginx() }) })

  expect(run.now - (run.healedAt ?? 0)).toBeLessThan(150_000)
})
