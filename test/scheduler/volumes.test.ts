import { describe, expect, it } from "vitest"
import type { Mount } from "../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { Random } from "../../core/random.ts"
import { complete, each } from "../../core/work.ts"
import { localVolumes } from "../../scheduler/data/holdings.ts"
import { explainTask } from "../../scheduler/explain/explain.ts"
import { planOf } from "../../scheduler/plan/plan.ts"
import { rebalancing } from "../../scheduler/rebalance.ts"
import { Cluster } from "../../sim/index.ts"
import { replicas, World } from "./world.ts"

const data = { Type: "volume", Source: "data", Target: "/data" } as const

const database = (Constraints: ReadonlyArray<string> = [], mount: Mount = data): Partial<ServiceSpec> => ({
  ...replicas(1),
  TaskTemplate: { ContainerSpec: { Image: "postgres", Mounts: [mount] }, Placement: { Constraints } },
})

/** An unprotected database on node1, the only node at first; then there is a second one. */
function running(mount?: Mount): { readonly world: World; readonly id: string } {
  const world = new World()
  world.commit((tx) => {
    for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, VolumePolicy: "per-node" })
  })
  world.node("node1", { labels: { disk: "ssd" } })
  const id = world.create("db", database([], mount))
  world.run(10_000)
  world.node("node2")
  return { world, id }
}

const drained = (world: World) =>
  complete(
    planOf(world.store, world.now, new Random("plan"), (tx) =>
      each([tx.get("nodes", "node1") ?? expect.unreachable()], (node) =>
        tx.update("nodes", { ...node, Spec: { ...node.Spec, Availability: "drain" } }),
      ),
    ),
  )

describe("data in local volumes", () => {
  const driver = (Name: string, type?: string): Mount => ({
    ...data,
    VolumeOptions: { DriverConfig: { Name, ...(type !== undefined && { Options: { type } }) } },
  })
  it.each<[string, Mount, boolean]>([
    ["a volume with a name", data, true],
    ["one that names the local driver", driver("local"), true],
    ["one on a disk of the node", driver("local", "ext4"), true],
    ["one without a name", { Type: "volume", Target: "/data" }, false],
    ["one of another driver", driver("rexray"), false],
    ["one that is mounted over NFS", driver("local", "nfs4"), false],
    ["a path of the host", { Type: "bind", Source: "/srv", Target: "/data" }, false],
  ])("%s: %o stays on its node: %s", (_, mount, stays) => {
    expect(localVolumes({ ContainerSpec: { Image: "x", Mounts: [mount] } })).toHaveLength(stays ? 1 : 0)
    expect(drained(running(mount).world).LeftBehind ?? []).toHaveLength(stays ? 1 : 0)
  })

  it("is named by a plan that would start a task without it", () => {
    const { LeftBehind } = drained(running().world)
    expect(LeftBehind).toEqual([{ Service: "db", Slot: 1, Node: "node2", Volume: "data", Nodes: ["node1"] }])
  })

  it("makes the advice for an unplaceable task name the node that has its data", () => {
    const cluster = new Cluster({ seed: "data", managers: 1, workers: 2, strict: false })
    cluster.createService({ Name: "db", TaskTemplate: {}, ...database() })
    cluster.converge()
    const [home] = cluster.running("db").map((task) => cluster.hostOf(task))
    if (home === undefined) throw new Error("it does not run")
    cluster.pause(home)
    cluster.updateService("db", (spec) => ({ ...spec, ...database(["node.labels.zone==a"]) }))
    const store = cluster.world.leader()?.manager?.store
    const pending = () => [...(store?.all("tasks") ?? [])].find(({ Status }) => Status.State === "pending")
    cluster.runUntil(() => pending() !== undefined)
    const task = pending()
    if (!store || !task) throw new Error("it is placed")
    const { NearestChange, Data } = complete(explainTask(store, cluster.now, task))
    expect(NearestChange).toEqual([`make ${home} active`, `add label zone=a to ${home}`])
    expect(Data).toEqual([{ Volume: "data", Nodes: [home] }])
  })

  it("keeps a task where it is when others move to emptier nodes", () => {
    const world = new World()
    world.node("node1")
    world.create("db", { ...database(), ...replicas(4) })
    world.run(10_000)
    world.node("node2")
    expect(complete(rebalancing(world.store, world.now, 10))).toEqual([])
  })
})
