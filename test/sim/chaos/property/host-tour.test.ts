import fc from "fast-check"
import { expect, it } from "vitest"
import {
  always,
  assertProperty,
  type ClusterRun,
  type ClusterSchedule,
  clusterSchedules,
  type PropertyOptions,
} from "../../../../sim/chaos/index.ts"
import { HostTour } from "../../../../sim/chaos/property/host-tour.ts"
import { inContext } from "../../../../sim/chaos/property/schedule-arbitrary.ts"
import type { Cluster } from "../../../../sim/index.ts"

const hosts = ["manager1", "manager2", "manager3", "worker1", "worker2", "worker3"]

/** The schedules of the manual's property. */
const oneCrash = clusterSchedules(fc, { workers: 3, faults: ["crash"], maxSteps: 6 }).filter(
  ({ steps }) => steps.filter((step) => step.do === "crash" || step.do === "stop").length <= 1,
)

const drawn = (schedules: fc.Arbitrary<ClusterSchedule>, seed: number, numRuns = 10) =>
  fc.sample(inContext(fc, schedules, { keepsMembers: true, listed: new Set(), tour: new HostTour("drydock") }), {
    seed,
    numRuns,
  })

const lostFirst = (runs: Array<ClusterSchedule>): Array<string> =>
  runs.flatMap(({ steps: [first] }) => (first && "host" in first && first.for_ms === 20_000 && first.host) || [])

const pinnedTo = (host: string): PropertyOptions => ({
  numRuns: 10,
  setup(cluster: Cluster) {
    const deploy = { placement: { constraints: [`node.hostname == ${host}`] } }
    cluster.deploy({ text: JSON.stringify({ services: { web: { image: "nginx:1.27", deploy } } }) }, "shop")
    cluster.converge()
  },
})

it("the first six runs of the manual's property lose the six hosts, whatever the seed", () => {
  fc.assert(fc.property(fc.integer(), (seed) => void expect(lostFirst(drawn(oneCrash, seed, 6)).sort()).toEqual(hosts)))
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

  expect(summary).toMatch(/elections?.*\. No fault has hit worker2\. /)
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
