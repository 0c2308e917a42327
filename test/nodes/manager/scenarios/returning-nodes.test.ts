import { describe, expect, it } from "vitest"
import { hours, seconds } from "../../../../core/instant.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import { Cluster, type ClusterOptions } from "../../../../sim/index.ts"

const ContainerSpec = { Image: "nginx:alpine" }
const Placement = { Constraints: ["node.hostname==worker1"] }
const pinned: ServiceSpec = { Name: "app", TaskTemplate: { ContainerSpec, Placement } }

/** The task that runs before worker1 is counted as down, and those that run after it is back. */
function outage(spec: ServiceSpec, meanwhile: (cluster: Cluster) => void, options: Partial<ClusterOptions> = {}) {
  const cluster = new Cluster({ seed: "returning", managers: 1, workers: 1, ...options })
  cluster.createService(spec)
  cluster.converge()
  const before = cluster.running("app").map(({ ID }) => ID)
  cluster.isolate("worker1")
  cluster.runUntil(() => cluster.node("worker1").Status.State === "down")
  cluster.run(seconds(10))
  meanwhile(cluster)
  cluster.run(seconds(10))
  cluster.heal()
  cluster.run(seconds(60))
  return { cluster, before, after: cluster.running("app").map(({ ID }) => ID) }
}

describe("a node that comes back after it was counted as down", () => {
  it.each<[string, ServiceSpec]>([
    ["is pinned to it", pinned],
    ["belongs to a global service", { ...pinned, Mode: { Global: {} } }],
    [
      "is never restarted",
      { Name: "app", TaskTemplate: { ContainerSpec, Placement, RestartPolicy: { Condition: "none" } } },
    ],
  ])("keeps a task that %s, and no replacement is left", (_, spec) => {
    const { cluster, before, after } = outage(spec, () => {})
    expect(after).toEqual(before)
    expect(cluster.tasks("app")).toHaveLength(1)
  })

  const change = (more: Partial<ServiceSpec["TaskTemplate"]>) => (cluster: Cluster) =>
    cluster.updateService("app", (spec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ...more } }))

  it.each<[string, (cluster: Cluster) => void, number]>([
    ["it has found another node", change({ Placement: {} }), 1],
    ["its service has another image", change({ ContainerSpec: { Image: "nginx:latest" } }), 1],
    ["its service is scaled to 0", (cluster) => cluster.scale("app", 0), 0],
    ["the node is drained", (cluster) => cluster.drain("worker1"), 0],
    [
      "its container is gone with a reboot",
      (cluster) => {
        cluster.crash("worker1")
        cluster.start("worker1")
      },
      1,
    ],
  ])("does not keep a task if %s", (_, meanwhile, count) => {
    const { cluster, before, after } = outage(pinned, meanwhile)
    expect(after).toHaveLength(count)
    expect(after).not.toContain(before[0])
    expect(cluster.tasks("app").find(({ ID }) => ID === before[0])?.Status.State).not.toBe("running")
  })

  it("has its task replaced where Docker's swarm is simulated", () => {
    const { before, after } = outage(pinned, () => {}, { orchestrator: "swarm" })
    expect(after).toHaveLength(1)
    expect(after).not.toEqual(before)
  })
})

describe("a swarm that was off for longer than its certificates last", () => {
  it.each([0, 1, 2, 3, 5, 8, 20, 1_000, 1_002, 1_004])(
    "comes back with --force-new-cluster %d ms after a start, while the manager renews its certificate",
    (delay) => {
      const cluster = new Cluster({ seed: "expired", managers: 3, workers: 0 })
      cluster.run(seconds(5))
      for (const { name } of cluster.world.hosts) cluster.crash(name)
      cluster.run(hours(24 * 100))
      cluster.start("manager1")
      cluster.run(delay)
      cluster.init("manager1", { forceNewCluster: true })
      cluster.createConfig("written", "afterwards")
      expect(cluster.nodes().filter(({ Spec }) => Spec.Role === "manager")).toHaveLength(1)
    },
  )

  it.each([1, 3])("comes back with %d managers, and its worker says that it has to join again", (managers) => {
    const cluster = new Cluster({ seed: "expired", managers, workers: 1 })
    cluster.run(seconds(5))
    const names = cluster.world.hosts.map(({ name }) => name)
    for (const name of names) cluster.crash(name)
    cluster.run(hours(24 * 100))
    for (const name of names) cluster.start(name)
    cluster.run(seconds(30))
    expect(cluster.nodes().filter(({ Status }) => Status.State === "ready")).toHaveLength(managers)
    expect(cluster.world.host("worker1")?.node?.local()).toMatchObject({
      swarm: "error",
      error: expect.stringContaining("docker swarm leave --force"),
    })
    cluster.leave("worker1", { force: true })
    cluster.join("worker1", "worker")
    expect(cluster.world.host("worker1")?.node?.local().swarm).toBe("active")
  })
})
