import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

const workers = (count: number) => Array.from({ length: count }, (_, index) => `worker${index + 1}`)

function serve(cluster: Cluster, Replicas: number, placement = {}) {
  const Placement = { Constraints: ["node.role==worker"], ...placement }
  cluster.createService({
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "busybox", Args: ["sleep", "1d"] }, Placement },
    Mode: { Replicated: { Replicas } },
  })
}

describe("nodes whose heartbeats are overdue", () => {
  it.each([1, 2, 3])("get none of the tasks of those that failed with them (seed %i)", (seed) => {
    const cluster = new Cluster({ seed, managers: 1, workers: 10 })
    serve(cluster, 40)
    cluster.converge()

    for (const name of workers(5)) cluster.isolate(name)
    cluster.run("1m")

    expect(cluster.running("web")).toHaveLength(40)
    expect(cluster.tasks("web")).toHaveLength(60)
  })

  it("get no tasks although their zone has fewest", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 8 })
    for (const name of workers(4)) cluster.labelNode(name, { zone: "a" })
    serve(cluster, 16, { Preferences: [{ Spread: { SpreadDescriptor: "node.labels.zone" } }] })
    cluster.converge()

    for (const name of workers(4)) cluster.isolate(name)
    cluster.run("1m")

    expect(cluster.running("web")).toHaveLength(16)
    expect(cluster.tasks("web")).toHaveLength(24)
  })

  it("get what fits nowhere else, and run it when they are back", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    cluster.converge()
    cluster.isolate("worker1")
    cluster.run("8s")

    serve(cluster, 4, { MaxReplicas: 3 })
    const nodeId = cluster.world.host("worker1")?.nodeId
    expect(cluster.tasks("web").filter(({ NodeID }) => NodeID === nodeId)).toHaveLength(1)

    cluster.heal()
    cluster.converge()
    expect(cluster.running("web")).toHaveLength(4)
  })
})
