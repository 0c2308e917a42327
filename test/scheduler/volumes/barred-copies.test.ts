// docs/reference/volumes.md, "Keep a service with its data": a writer that cannot run at the volume's home.

import { describe, expect, it, onTestFinished, vi } from "vitest"
import { seconds } from "../../../core/instant.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { Placer } from "../../../scheduler/placement/placer.ts"
import { startsOnItsCopy } from "../../../scheduler/volumes/own-copies.ts"
import { problemsOf } from "../../nodes/diagnosis/diagnosed.ts"
import { on, placed, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { database, pinnedTo, withTask, withVolume } from "./volume-cluster.ts"

const elsewhere = placed("node.hostname!=node1")
const follow = { labels: { "drydock.volume": "follow" } }
const app = (deploy: object = on("node1")) => ({ image: "app:1", volumes: ["data:/data"], deploy })
const postgres = (deploy: object = elsewhere, image = "postgres:17") => ({
  image,
  volumes: ["data:/var/lib/postgresql/data"],
  deploy,
})

/** The application has made node1 the home, and the database has started on node2. */
function apart(db: object = postgres(), first: object = app()): StackWorld {
  const world = new StackWorld(["node1"]).deployStack({ first }).after(10).join("node2").after(1)
  return world.deployStack({ first, db }).after(10).join("node3").after(1)
}

const nodesOf = (world: StackWorld, key = "db") => world.runningOf(key).map(({ NodeID }) => NodeID)
const reasonOf = (world: StackWorld): string => [...world.store.all("tasks")].map(({ Status }) => Status.Err).join()
const remove = (world: StackWorld, key: string) =>
  world.request({ op: "service.remove", name: `shop_${key}` }).after(30)

describe("a database that has its own copy of a protected volume", () => {
  it.each<readonly [string, (world: StackWorld) => unknown]>([
    ["is scaled up", (world) => world.setReplicas("db", 2)],
    ["is scaled up from 0", (world) => world.setReplicas("db", 0).after(30).setReplicas("db", 2)],
    [
      "loses its constraint, and is scaled up and down",
      (world) =>
        world
          .deployStack({ first: app(), db: postgres({ replicas: 2 }) })
          .after(30)
          .setReplicas("db", 1),
    ],
    ["gets the label follow", (world) => world.deployStack({ first: app(), db: postgres(follow) })],
    [
      "sees the owner get that label",
      (world) => world.deployStack({ first: app({ ...on("node1"), ...follow }), db: postgres({}) }),
    ],
    [
      "comes under the default follow",
      (world) =>
        world.deployStack({ first: app(), db: postgres({}) }).request({ op: "volume.default", policy: "follow" }),
    ],
  ])("starts on no other copy if it %s", (_, change) => {
    const world = apart()
    world.availability("node2", "drain")
    change(world.after(30))
    expect(nodesOf(world.after(60))).toEqual([])

    world.availability("node2", "active")
    expect(nodesOf(world.after(60))).toEqual(["node2"])
  })

  it("is advised to get that node back, and not to free capacity", () => {
    const world = apart()
    world.availability("node2", "drain")
    expect(problemsOf(world.after(60))).toMatchObject([
      {
        Cause: "shop_db has no node: node2 is drained",
        Evidence: expect.arrayContaining(["its data is on node2", expect.stringContaining("mount another volume")]),
        Repair: { Action: { Type: "activate-node", Node: "node2" } },
      },
    ])
  })

  it("waits for it with an image of its own, too", () => {
    const world = apart(postgres(elsewhere, "acme/store:1"))
    world.availability("node2", "drain")
    expect(nodesOf(world.after(60))).toEqual([])
  })

  it("waits for it under a new name", () => {
    const world = remove(apart(), "db")
    world.availability("node2", "drain")
    expect(nodesOf(world.deployStack({ first: app(), pg: postgres() }).after(60), "pg")).toEqual([])

    world.availability("node2", "active")
    expect(nodesOf(world.after(60), "pg")).toEqual(["node2"])
  })

  it("restarts there while that node is paused", () => {
    const world = apart()
    world.availability("node2", "pause")
    expect(nodesOf(world.after(5).exit("db").after(60))).toEqual(["node2"])
  })

  it("keeps a move from replacing it while it is stopped", () => {
    const ports = [{ target: 80, published: 80, mode: "host" }]
    const world = apart({ ...postgres({}), ports }, { ...app({}), ports })
    world.setReplicas("db", 0).after(30)
    expect(() => world.request({ op: "volume.move", name: "shop_data", node: "node2", verify: false })).toThrow(
      "shop_db writes to the copy there",
    )
  })

  it("takes it along after the advice that it gets once the owner is removed", () => {
    const world = remove(apart(), "first")
    world.availability("node2", "drain")
    expect(reasonOf(world.after(30))).toContain("'drydock volume use shop_data node2'")

    world.request({ op: "volume.use", name: "shop_data", node: "node2", empty: false }).after(30)
    expect(world.store.get("volumes", "shop_data")?.Move).toMatchObject({ From: "node2", To: "node3" })
  })
})

it("an assertion stops a writer that would start on neither its own copy nor the home", () => {
  const world = apart()
  const [task = expect.unreachable()] = world.runningOf("db")
  const assignTo = (nodeId: string) => () => world.commit((tx) => startsOnItsCopy(tx, task, nodeId))
  expect(assignTo("node2")).not.toThrow()
  expect(assignTo("node3")).toThrow("shop_db would start on node3, but has written volume shop_data on node2")
})

it("a real manager notes that assertion, places the other tasks, and starts the writer when its node returns", () => {
  const world = apart()
  const failures = new Set<string>()
  const begin = world.store.begin.bind(world.store)
  vi.spyOn(world.store, "begin").mockImplementation((...args) => {
    const tx = begin(...args)
    tx.assertions = { note: (_, { message }) => void failures.add(message) }
    return tx
  })
  // The placer is shown no volumes, so it takes any node while the writer's own is down.
  const { decide } = Placer.prototype
  const blind = vi.spyOn(Placer.prototype, "decide").mockImplementation(function (this: Placer, reader, ...args) {
    const get = (table: string, id: string) =>
      table === "volumes" ? undefined : Reflect.apply(reader.get, reader, [table, id])
    const withoutVolumes = new Proxy(reader, {
      get(target, key) {
        const value = key === "get" ? get : Reflect.get(target, key)
        return typeof value === "function" ? value.bind(target) : value
      },
    })
    return decide.call(this, withoutVolumes, ...args)
  })
  onTestFinished(() => blind.mockRestore())

  world.down("node2").after(60)
  world.deployStack({ first: app(), db: postgres(), web: { image: "web:1" } }).after(10)
  expect([nodesOf(world), nodesOf(world, "web").length]).toEqual([[], 1])
  expect([...failures]).toEqual([expect.stringContaining("shop_db would start on node3")])

  blind.mockRestore()
  expect(nodesOf(world.up("node2").after(60))).toEqual(["node2"])
})

it("a database on its own copy is not reported as running without its data, nor told to use per-node", () => {
  const ports = [{ target: 80, published: 80, mode: "host" }]
  const world = apart({ ...postgres({}), ports }, { ...app({}), ports })
  expect([nodesOf(world), problemsOf(world.after(60))]).toEqual([["node2"], []])
})

describe("an application whose constraints keep it from a protected volume's home", () => {
  const perNode = { labels: { "drydock.volume": "per-node" } }
  const second = (deploy: object = elsewhere) => ({ ...app(deploy), image: "other:1" })
  const faults: ReadonlyArray<readonly [string, (world: StackWorld) => unknown]> = [
    ["lost", (world) => world.down("node2")],
    ["drained", (world) => world.availability("node2", "drain")],
  ]

  it.each(faults)("starts on no empty copy while its node is %s, until it has per-node", (_, fault) => {
    for (const first of [app(), postgres(on("node1"))]) {
      const world = apart(second(), first)
      fault(world)
      expect(nodesOf(world.after(60))).toEqual([])
      expect(reasonOf(world)).toContain("own copy of volume shop_data on node2")

      world.deployStack({ first, db: second({ ...elsewhere, ...perNode }) })
      expect(nodesOf(world.after(60))).toEqual(["node3"])
    }
  })

  it("returns to its copy after a drain, and restarts there during a pause", () => {
    const world = apart(second())
    world.availability("node2", "drain")
    world.after(60).availability("node2", "active")
    expect(nodesOf(world.after(60))).toEqual(["node2"])

    world.availability("node2", "pause")
    expect(nodesOf(world.after(5).exit("db").after(60))).toEqual(["node2"])
  })

  it("keeps to its copy after it has lost its constraint", () => {
    const world = apart(second()).deployStack({ first: app(), db: second({}) })
    expect(nodesOf(world.after(30).down("node2").after(60))).toEqual([])
  })

  it("joins the owner once it is pinned to the home", () => {
    const world = apart(second()).deployStack({ first: app(), db: second(on("node1")) })
    expect(nodesOf(world.after(60))).toEqual(["node1"])
  })

  it.each([
    ["per-node", second({ ...elsewhere, ...perNode }), 1],
    ["several replicas", second({ ...elsewhere, replicas: 2 }), 2],
  ])("fails over if it has %s", (_, service, count) => {
    expect(nodesOf(apart(service).down("node2").after(60))).toEqual(Array(count).fill("node3"))
  })
})

describe("a writer with its own copy, in a cluster", () => {
  const offHome = { Placement: { Constraints: ["node.role==worker", "node.hostname!=worker1"] } }
  const writer = (name = "app") => withTask(withVolume(name, undefined), offHome)

  function withOwnVolume(spec: ServiceSpec): ServiceSpec {
    const own = { Type: "volume", Source: "own", Target: "/own" } as const
    const { ContainerSpec } = spec.TaskTemplate
    return withTask(spec, { ContainerSpec: { ...ContainerSpec, Mounts: [...(ContainerSpec?.Mounts ?? []), own] } })
  }

  /** The home is worker1, and "app" has written "second" to its copy on worker2. worker3 is free. */
  function onWorker2(spec = writer()) {
    const scene = database(undefined)
    scene.cluster.updateService("db", (db) => withTask(db, pinnedTo("worker1")))
    scene.cluster.createService(spec)
    scene.runsOn("worker2", "app")
    scene.shell("echo second > /data/log", "app")
    scene.cluster.addHost("worker3")
    scene.cluster.join("worker3", "worker")
    return scene
  }

  it("is not taken from it by the move of a volume that it owns, until that path has per-node", () => {
    const { cluster, seen, volume } = onWorker2(withOwnVolume(writer()))
    const request = { op: "volume.move", name: "own", node: "worker3", verify: false } as const
    expect(() => cluster.request(request)).toThrow("own copy of volume data on worker2")

    cluster.drain("worker2")
    expect(seen("app")).toEqual(["worker2: second"])
    expect(JSON.stringify(volume("own"))).toContain("drydock.volume./data=per-node")

    cluster.updateService("app", (spec) => ({ ...spec, Labels: { "drydock.volume./data": "per-node" } }))
    expect([seen("app"), volume("own")?.Home]).toEqual([["worker3: "], "worker3"])
  })

  it("moves with it and a volume that it owns, after the advice that it gets once the owner is removed", () => {
    const { cluster, seen, use, volume } = onWorker2(withOwnVolume(writer()))
    cluster.removeService("db")
    cluster.drain("worker2")
    seen("app")
    expect(JSON.stringify(volume("own"))).toContain("'drydock volume use data worker2'")

    use("worker2")
    expect(seen("app")).toEqual(["worker3: second"])
  })

  it("waits if it gets a volume on another node, until that is moved to it", () => {
    const { cluster, runsOn, seen, waiting } = onWorker2()
    cluster.createService(withTask(withVolume("earlier", undefined, "own"), pinnedTo("worker3")))
    runsOn("worker3", "earlier")
    cluster.removeService("earlier")
    cluster.updateService("app", withOwnVolume)
    expect(seen("app")).toEqual([])
    expect(waiting("app")).toMatch(/own copy of volume data on worker2.*drydock volume move own worker2/)

    cluster.request({ op: "volume.move", name: "own", node: "worker2", verify: false })
    expect(seen("app")).toEqual(["worker2: second"])
  })

  it("keeps the copy of the replica that is left after it was scaled up and down", () => {
    const { cluster, seen, shell } = onWorker2()
    cluster.scale("app", 2)
    cluster.drain("worker2")
    seen("app")
    cluster.scale("app", 1)
    cluster.activate("worker2")
    seen("app")
    shell("echo third > /data/log", "app")
    cluster.failTask(cluster.running("app")[0])
    expect(seen("app")).toEqual(["worker3: third"])
  })

  it("waits for it after it was scaled to 0", () => {
    const { cluster, seen } = onWorker2()
    cluster.scale("app", 0)
    cluster.drain("worker2")
    seen("app")
    cluster.scale("app", 1)
    expect(seen("app")).toEqual([])
  })

  it("leaves it to a new application only if that may run there", () => {
    const { cluster, seen } = onWorker2()
    cluster.removeService("app")
    cluster.createService(withTask(writer("other"), pinnedTo("worker3")))
    expect(seen("other")).toEqual(["worker3: "])

    cluster.drain("worker2")
    cluster.createService(writer("renamed"))
    expect(seen("renamed")).toEqual([])
    cluster.activate("worker2")
    expect(seen("renamed")).toEqual(["worker2: second"])
  })

  it("does not wait for it after both were removed", () => {
    const { cluster, seen, prune } = onWorker2()
    cluster.removeService("app")
    cluster.run(seconds(20))
    prune("worker2")
    cluster.run(seconds(90))
    cluster.createService(withTask(writer(), pinnedTo("worker3")))
    expect(seen("app")).toEqual(["worker3: "])
  })
})
