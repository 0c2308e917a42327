// docs/reference/volumes.md, "Keep a service with its data": volumes for which nobody has chosen a policy.

import { describe, expect, it } from "vitest"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { copyErrorLabel } from "../../../core/model/volume.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { migrateCluster } from "../../../nodes/manager/cluster-format.ts"
import { renderTask } from "../../../nodes/manager/controlapi/render-task.ts"
import { Cluster } from "../../../sim/index.ts"
import { problemsOf } from "../../nodes/diagnosis/diagnosed.ts"
import { on, placed, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { asStack } from "../../nodes/manager/stacks/wanted.ts"
import { database, pinnedTo, withTask, withVolume } from "./volume-cluster.ts"

const app = (deploy: object = {}, mount = "data:/data") => ({ image: "app:1", volumes: [mount], deploy })
const reader = (deploy: object = {}) => ({ ...app(deploy, "data:/data:ro"), image: "reader:1" })
const postgres = (deploy: object = {}) => ({ ...app(deploy, "data:/var/lib/postgresql/data"), image: "postgres:17" })
const redis = (deploy: object = {}) => ({ ...app(deploy), image: "redis:7" })
const perNode = { labels: { "drydock.volume": "per-node" } }

const volumeOf = (world: StackWorld, name = "shop_data") => world.ask({ op: "volume.homes", name }).Volumes[0]
const nodesOf = (world: StackWorld, key: string) =>
  world
    .runningOf(key)
    .map(({ NodeID }) => NodeID)
    .sort()

/** The services have started on node1, the only node at first. */
const onFirstNode = (services: Record<string, object>) =>
  new StackWorld(["node1"]).deployStack(services).after(10).join("node2").join("node3").after(1)

describe("a volume without a label", () => {
  it.each<readonly [string, Record<string, object>, boolean]>([
    ["one writer", { a: app() }, true],
    ["two writers", { a: app(), b: { ...app(), image: "other:1" } }, true],
    ["a writer and a reader", { a: app(), b: reader() }, true],
    ["a writer and replicas that read", { a: app(), b: reader({ replicas: 3 }) }, true],
    ["a writer and a global reader", { a: app(), b: reader({ mode: "global" }) }, true],
    ["a writer and one that has opted out", { a: app(), b: { ...app(perNode), image: "other:1" } }, true],
    ["a database and a global writer", { a: postgres(), b: app({ mode: "global" }) }, true],
    ["only a reader", { a: reader() }, false],
    ["only a job", { a: app({ mode: "replicated-job" }) }, false],
    ["replicas that write", { a: app({ replicas: 2 }) }, false],
    ["a global writer", { a: app({ mode: "global" }) }, false],
    ["a writer and replicas that write", { a: app(), b: { ...app({ replicas: 2 }), image: "other:1" } }, true],
    ["writers that no node suits together", { a: app(on("node1")), b: app(on("node2")) }, true],
    ["a writer that has opted out", { a: app(perNode) }, false],
  ])("with %s is protected: %j, %s", (_, services, isProtected) => {
    const world = new StackWorld().deployStack(services).after(10)
    expect(volumeOf(world)?.Policy === "follow").toBe(isProtected)
    for (const task of world.store.all("tasks")) expect(task.Status.State).toBe("running")
  })

  it("is protected for each slot that has its own", () => {
    const world = new StackWorld()
    const Mounts = [{ Type: "volume", Source: "data-{{.Task.Slot}}", Target: "/data" }] as const
    const TaskTemplate = { ContainerSpec: { Image: "app:1", Mounts } }
    world.request({ op: "service.create", spec: { Name: "app", TaskTemplate, Mode: { Replicated: { Replicas: 2 } } } })
    expect(["data-1", "data-2"].map((name) => volumeOf(world.after(5), name)?.Policy)).toEqual(["follow", "follow"])
  })

  it("makes its task wait for a lost node, and names both ways out", () => {
    const { cluster, waiting, seen } = database(undefined)
    cluster.crash("worker1")
    cluster.run("30s")
    expect(waiting()).toMatch(
      /volume use --empty data worker2.*a cache or a proxy's certificates.*drydock.volume=per-node/,
    )
    cluster.start("worker1")
    expect(seen()).toEqual(["worker1: first"])
  })

  it("lets its task fail over once that has opted out", () => {
    const { cluster, seen } = database(undefined)
    cluster.crash("worker1")
    cluster.run("30s")
    cluster.updateService("db", () => withVolume("db", "per-node"))
    expect(seen()).toEqual(["worker2: "])
  })

  it("moves in a drain, and waits for a service that is created again", () => {
    const { cluster, seen } = database(undefined)
    cluster.drain("worker1")
    expect(seen()).toEqual(["worker2: first"])
    cluster.activate("worker1")
    cluster.removeService("db")
    cluster.run("30s")
    cluster.createService(withVolume("db", undefined))
    expect(seen()).toEqual(["worker2: first"])
  })

  it("stays with its writers while their constraints are changed one after the other", () => {
    const { cluster, seen } = database(undefined)
    const other = (host: string) =>
      withTask(withVolume("other", undefined), { ...pinnedTo(host), ContainerSpec: { Image: "httpd:2" } })
    cluster.createService(other("worker1"))
    cluster.converge()
    cluster.updateService("db", (spec) => withTask(spec, pinnedTo("worker2")))
    expect(seen().filter((line) => !line.endsWith("first"))).toEqual([])
    cluster.updateService("other", () => other("worker2"))
    expect([seen(), seen("other")]).toEqual([["worker2: first"], ["worker2: first"]])
  })

  it("is not taken from a stranger's node that its service cannot use", () => {
    const { cluster, byHand, prune, seen, disk } = database("per-node")
    cluster.removeService("db")
    cluster.run("30s")
    prune("worker1")
    cluster.run("10s")
    byHand("manager1", "unrelated")
    cluster.createService(withVolume("web", undefined))
    expect([seen("web").map((line) => line.slice(9)), disk("manager1")]).toEqual([[""], { data: "unrelated" }])
  })

  it("does not give a service the copy of another, after both were removed", () => {
    const { cluster, shell, seen, runsOn } = database(undefined)
    cluster.updateService("db", (spec) => withTask(spec, pinnedTo("worker1")))
    cluster.createService(withTask(withVolume("other", undefined), pinnedTo("worker2")))
    runsOn("worker2", "other")
    shell("echo second > /data/log", "other")
    cluster.removeService("db")
    expect(seen("other")).toEqual(["worker2: second"])
    cluster.removeService("other")
    cluster.run("30s")
    cluster.createService(withTask(withVolume("db", undefined), pinnedTo("worker1")))
    expect(seen()).toEqual(["worker1: first"])
  })

  it("is created although another node's engine is down", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    cluster.stopEngine("worker2")
    cluster.run("5s")
    cluster.createService(withVolume("db", undefined))
    cluster.run("4s")
    expect(cluster.running("db")).toHaveLength(1)
  })
})

describe("the other users of such a volume", () => {
  it("run on every node if they are global, and anywhere if they are replicas", () => {
    const services = { a: app(), b: reader({ mode: "global" }), c: reader({ replicas: 3 }) }
    const world = new StackWorld(["node1", "node2", "node3"]).deployStack(services).after(10)
    expect(nodesOf(world, "b")).toEqual(["node1", "node2", "node3"])
    world.down(volumeOf(world)?.Home ?? "").after(30)
    expect(
      ["a", "b", "c"].map(
        (key) =>
          world
            .tasks(world.named(key).ID)
            .filter((task) => task.DesiredState === "running" && task.Status.State === "running").length,
      ),
    ).toEqual([0, 2, 3])
  })

  it.each([
    ["a reader", reader()],
    ["a job", app({ mode: "replicated-job" })],
  ])("%s starts at the home", (_, b) => {
    const world = onFirstNode({ a: app() })
    world.deployStack({ a: app(), b }).after(5)
    expect(world.tasks(world.named("b").ID).map(({ NodeID }) => NodeID)).toEqual(["node1"])
  })

  it.each([
    ["a reader", app(), reader(on("node2"))],
    ["a writer beside a database", postgres(), app(on("node2"))],
  ])("%s whose constraints exclude the home waits with a warning, and moves nothing", (_, a, b) => {
    const world = onFirstNode({ a })
    const { Warnings } = world.ask({ op: "stack.deploy", stack: asStack({ a, b }) })
    expect([nodesOf(world.after(10), "a"), nodesOf(world, "b"), volumeOf(world)?.Move]).toEqual([
      ["node1"],
      [],
      undefined,
    ])
    expect(Warnings.join()).toContain("shop_b waits for volume shop_data: its constraints exclude node1")
  })

  it("do not give a new volume a home that its owner cannot use", () => {
    const world = new StackWorld().deployStack({ b: reader(on("node2")), a: app(on("node1")) }).after(10)
    expect([nodesOf(world, "a"), nodesOf(world, "b")]).toEqual([["node1"], []])
  })

  it("read the copy of a writer that is pinned to the same node", () => {
    const services = { a: app(on("node1")), b: { ...app(on("node2")), image: "other:1" }, c: reader(on("node2")) }
    const world = onFirstNode({ a: services.a }).deployStack(services).after(10)
    expect([nodesOf(world, "b"), nodesOf(world, "c")]).toEqual([["node2"], ["node2"]])
  })

  it("may be another stack with the same program, unless that is a database", () => {
    const counts = ["nginx:1", "postgres:17"].map((Image) => {
      const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
      for (const stack of ["blue", "green"]) {
        const Mounts = [
          { Type: "volume", Source: "data", Target: Image === "nginx:1" ? "/uploads" : "/var/lib/postgresql/data" },
        ] as const
        const Labels = { "com.docker.stack.namespace": stack }
        cluster.createService({
          Name: `${stack}_web`,
          Labels,
          TaskTemplate: { ContainerSpec: { Image, Mounts, Env: ["POSTGRES_PASSWORD=x"] } },
        })
        cluster.run("1m")
      }
      return cluster.containers().length
    })
    expect(counts).toEqual([2, 1])
  })
})

describe("scaling up", () => {
  const oneEach = { placement: { max_replicas_per_node: 1 } }
  it.each<readonly [string, object, number]>([
    ["an application", app(), 3],
    ["Redis", redis(), 3],
    ["a database with one replica for each node", postgres(oneEach), 3],
    ["a database", postgres(), 1],
  ])("%s (%j) runs %i replicas, and keeps the one with the data afterwards", (_, a, count) => {
    const world = onFirstNode({ a }).setReplicas("a", 3).after(20)
    expect(world.runningOf("a")).toHaveLength(count)
    world.setReplicas("a", 1).after(20)
    expect([nodesOf(world, "a"), volumeOf(world)]).toMatchObject([["node1"], { Policy: "follow", Home: "node1" }])
  })

  it("of a database may add max_replicas_per_node in the same deploy", () => {
    const world = onFirstNode({ a: postgres() }).deployStack({ a: postgres({ replicas: 3, ...oneEach }) })
    expect(nodesOf(world.after(60), "a")).toEqual(["node1", "node2", "node3"])
  })
})

it("a task restarts on its paused home, unless a label protects the volume", () => {
  const counts = [{}, { labels: { "drydock.volume": "follow" } }].map((deploy) => {
    const world = onFirstNode({ a: app(deploy) })
    world.availability("node1", "pause")
    return nodesOf(world.exit("a").after(20), "a")
  })
  expect(counts).toEqual([["node1"], []])
})

describe("an update with start-first", () => {
  const first = { update_config: { order: "start-first" } }
  it.each<readonly [string, Record<string, object>, boolean]>([
    ["an application with one eligible node", { a: app({ ...first, ...on("node1") }) }, true],
    ["a reader", { a: reader(first), b: app() }, true],
    ["an application with several eligible nodes", { a: app(first) }, false],
    ["a database with one eligible node", { a: postgres({ ...first, ...on("node1") }) }, false],
    ["such a database that has opted out", { a: postgres({ ...first, ...on("node1"), ...perNode }) }, false],
  ])("of %s (%j) keeps its order: %s", (_, services, keepsOrder) => {
    const world = onFirstNode(services)
    const [old] = world.runningOf("a")
    world.edit("a", ({ TaskTemplate, ...spec }: ServiceSpec) => ({
      ...spec,
      TaskTemplate: { ...TaskTemplate, ForceUpdate: 1 },
    }))
    const next = world.tasks(world.named("a").ID).find(({ ID }) => ID !== old?.ID)
    expect(
      next?.DesiredState === "running" && world.store.get("tasks", old?.ID ?? "")?.DesiredState === "running",
    ).toBe(keepsOrder)
  })
})

describe("a drain of a node that cannot copy volumes", () => {
  function drained(deploy: object): StackWorld {
    const world = onFirstNode({ a: app(deploy) })
    world.changeNode("node1", (node) => {
      const { Engine } = node.Description
      const Labels = { ...Engine.Labels, [copyErrorLabel]: "rsync is not installed" }
      return { ...node, Description: { ...node.Description, Engine: { ...Engine, Labels } } }
    })
    world.availability("node1", "drain")
    return world.after(60)
  }

  it("leaves the task running, and says why", () => {
    const world = drained({})
    expect(world.runningOf("a").map((task) => renderTask(world.store, task).Status.Err)).toEqual([
      "stays on node1, because volume shop_data cannot move: node1: rsync is not installed",
    ])
    expect(JSON.stringify(problemsOf(world))).toContain("rsync is not installed")
    expect(nodesOf(world.exit("a").after(20), "a")).toEqual(["node1"])
  })

  it.each([
    ["no other node could run it", on("node1")],
    ["a label protects its volume", { labels: { "drydock.volume": "follow" } }],
  ])("stops the task if %s", (_, deploy) => {
    expect(nodesOf(drained(deploy), "a")).toEqual([])
  })
})

describe("an upgrade from a release that implied nothing", () => {
  /** A cluster in which no volume has a home, as such a release has left it. */
  function earlier(): StackWorld {
    const world = new StackWorld(["node1"])
    world.commit((tx) => {
      for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, VolumePolicy: "per-node" })
    })
    return world
  }

  /** Upgrades the managers, and checks that this stops and moves nothing. */
  function upgrade(world: StackWorld, prepare?: (tx: Transaction) => void): StackWorld {
    const tasks = () => [...world.store.all("tasks")].map(({ ID, NodeID, DesiredState }) => [ID, NodeID, DesiredState])
    const before = tasks()
    world.commit((tx) => {
      for (const { HasSafeDefaults: _, VolumePolicy: __, ...cluster } of [...tx.all("clusters")])
        tx.update("clusters", cluster)
      prepare?.(tx)
      migrateCluster(tx)
    })
    world.after(30)
    expect(tasks()).toEqual(before)
    expect([...world.store.all("volumes")].filter(({ Move }) => Move)).toEqual([])
    return world
  }

  it("makes the node of the running task the home, and keeps the report of the data that it has left", () => {
    const world = earlier().deployStack({ a: app() }).after(10).join("node2")
    world.availability("node1", "drain")
    expect(volumeOf(upgrade(world.after(10)))).toMatchObject({
      Policy: "follow",
      Home: "node2",
      WithoutData: [{ DataOn: "node1" }],
    })

    world.availability("node1", "active")
    world.request({ op: "volume.use", name: "shop_data", node: "node1", empty: false }).after(10)
    expect([nodesOf(world, "a"), volumeOf(world)?.WithoutData]).toEqual([["node1"], undefined])
  })

  it.each([
    ["two applications", app(), { ...app(), image: "other:1" }],
    ["an application and a database", app(), postgres()],
    ["two databases", postgres(), postgres()],
  ])("binds %s on different nodes each to its own, and restarts and moves nothing", (_, a, b) => {
    for (const lost of ["node1", "node2"]) {
      const world = earlier().deployStack({ a }).after(10).join("node2")
      world.deployStack({ a, b: { ...b, deploy: on("node2") } }).after(10)
      upgrade(world.deployStack({ a, b }).after(10).join("node3"))

      const places = () => [...nodesOf(world, "a"), ...nodesOf(world, "b")]
      world.down(lost).after(60)
      expect(places()).toEqual(["node1", "node2"].filter((node) => node !== lost))
      world.up(lost).after(60)
      expect(places()).toEqual(["node1", "node2"])
    }
  })

  it("does not send a writer to the copy of an owner beside which it cannot run", () => {
    const ports = [{ target: 80, published: 80, mode: "host" }]
    const [a, b] = [
      { ...app(), ports },
      { ...app(), image: "other:1", ports },
    ]
    const world = earlier().deployStack({ a }).after(10).join("node2").deployStack({ a, b }).after(10)
    expect(volumeOf(world)?.WithoutData).toMatchObject([{ Service: "shop_b", DataOn: "node1" }])
    expect(volumeOf(upgrade(world))?.WithoutData).toBeUndefined()
  })

  it("protects a running writer although the first one is stopped, and its node is drained", () => {
    const b = { ...app(placed("node.hostname!=node1")), image: "other:1" }
    const world = earlier().deployStack({ a: postgres() }).after(10).join("node2")
    world.deployStack({ a: postgres(), b }).after(10).setReplicas("a", 0).after(20).join("node3")
    upgrade(world.availability("node1", "drain"))
    expect(nodesOf(world.down("node2").after(60), "b")).toEqual([])
  })

  it("brings a reader to the home only at its next start", () => {
    const world = earlier().deployStack({ a: app() }).after(10).join("node2")
    world.deployStack({ a: app(), b: reader(on("node2")) }).after(10)
    world.deployStack({ a: app(), b: reader(placed("node.role==worker")) }).after(10)
    expect(nodesOf(upgrade(world), "b")).toEqual(["node2"])
    expect([nodesOf(world.exit("b").after(20), "b"), volumeOf(world)?.WithoutData]).toEqual([["node1"], undefined])
  })

  it("does not move a stopped service's volume off a drained node", () => {
    const world = earlier().deployStack({ a: app() }).after(10).join("node2").setReplicas("a", 0).after(20)
    world.availability("node1", "drain")
    expect(volumeOf(upgrade(world.after(10)).setReplicas("a", 1).after(1))?.Move).toMatchObject({ From: "node1" })
  })

  it("lets a database's replicas go on running on one share, and names them", () => {
    const world = earlier().join("node2")
    const DriverConfig = { Name: "local", Options: { type: "nfs", o: "addr=nas.invalid", device: ":/db" } }
    const Mounts = [
      { Type: "volume", Source: "db", Target: "/var/lib/rabbitmq", VolumeOptions: { DriverConfig } },
    ] as const
    const TaskTemplate = { ContainerSpec: { Image: "rabbitmq:4", Mounts } }
    const spec = { Name: "shop_a", TaskTemplate, Mode: { Replicated: { Replicas: 2 } } }
    // Today only this label starts both. It is gone when the managers are upgraded.
    world.request({ op: "service.create", spec: { ...spec, Labels: { "drydock.share": "true" } } }).after(10)
    const { Spec, ...service } = world.named("a")
    upgrade(world, (tx) => tx.update("services", { ...service, Spec: { ...Spec, Labels: {} } }))
    expect(JSON.stringify(problemsOf(world))).toContain("run on one data directory")
    expect(world.exit("a").after(30).runningOf("a")).toHaveLength(2)

    world.setReplicas("a", 1).after(20).setReplicas("a", 2).after(30)
    expect(world.runningOf("a")).toHaveLength(1)
  })
})

describe("a service that joins a volume without a label", () => {
  const other = (deploy: object = {}, mount?: string) => ({ ...app(deploy, mount), image: "other:1" })

  it("leaves the protection with an earlier writer, even if it is a database that has to run elsewhere", () => {
    const a = app(on("node1"))
    const world = new StackWorld().deployStack({ a }).after(10)
    world.deployStack({ a, db: postgres(on("node2")) }).after(10)
    expect([volumeOf(world)?.Home, nodesOf(world, "db")]).toEqual(["node1", ["node2"]])

    world.request({ op: "service.remove", name: "shop_db" }).after(10)
    world.deployStack({ a: app() }).after(10).down("node1")
    expect([volumeOf(world.after(60))?.Home, nodesOf(world, "a")]).toEqual(["node1", []])
  })

  it.each([
    ["an application", app(on("node1"))],
    ["a database", postgres(on("node1"))],
  ])("waits for its own copy if it is a database that cannot run beside %s, until it has per-node", (_, first) => {
    const elsewhere = placed("node.hostname!=node1")
    const world = new StackWorld().join("node3").deployStack({ first }).after(10)
    world.deployStack({ first, db: postgres(elsewhere) }).after(10)
    const [own = ""] = nodesOf(world, "db")

    world.availability(own, "drain")
    expect(nodesOf(world.after(60), "db")).toEqual([])
    expect(JSON.stringify([...world.store.all("tasks")])).toContain(`own copy of volume shop_data on ${own}`)
    world.availability(own, "active")
    expect(nodesOf(world.after(60), "db")).toEqual([own])

    world.down(own)
    expect(nodesOf(world.after(60), "db")).toEqual([])
    world.deployStack({ first, db: postgres({ ...elsewhere, ...perNode }) })
    expect(nodesOf(world.after(60), "db")).toHaveLength(1)
  })

  it("runs on its own disk if it is a database that is pinned to another node", () => {
    const primary = postgres(on("node1"))
    const world = new StackWorld().deployStack({ primary }).after(10)
    world.deployStack({ primary, standby: postgres(on("node2")) }).after(10)
    expect([nodesOf(world, "primary"), nodesOf(world, "standby")]).toEqual([["node1"], ["node2"]])
  })

  it("runs on another node if both publish the same host port", () => {
    const ports = [{ target: 80, published: 80, mode: "host" }]
    const world = new StackWorld().deployStack({ a: { ...app(), ports }, b: { ...other(), ports } }).after(10)
    expect(new Set([...nodesOf(world, "a"), ...nodesOf(world, "b")]).size).toBe(2)
  })

  it("waits if it has its own data on another node, and the deploy says so", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    function deploy(services: object): ReadonlyArray<string> {
      const warnings = cluster.deploy({ text: JSON.stringify({ services, volumes: { data: {}, certs: {} } }) }, "shop")
      cluster.run("1m")
      return warnings
    }
    const certbot = other(on("worker2"), "certs:/certs")
    deploy({ certbot, a: app(on("worker1")) })
    const warnings = deploy({ certbot, a: { ...app(), volumes: ["data:/data", "certs:/certs:ro"] } })
    expect([cluster.running("shop_a"), warnings.join()]).toEqual([[], expect.stringContaining("to be on one node")])

    cluster.request({ op: "volume.move", name: "shop_data", node: "worker2", verify: false })
    cluster.run("1m")
    expect(cluster.running("shop_a").map((task) => cluster.hostOf(task))).toEqual(["worker2"])
  })

  it("has its own copy of a new volume, if its writers have their data on different nodes", () => {
    const services = { a: app(on("node1"), "own:/own"), b: other(on("node2"), "second:/own") }
    const world = new StackWorld().deployStack(services).after(10)
    const withLogs = (service: (typeof services)["a"]) => ({
      ...service,
      deploy: {},
      volumes: [...service.volumes, "data:/logs"],
    })
    world.deployStack({ a: withLogs(services.a), b: withLogs(services.b) }).after(30)
    expect([nodesOf(world, "a"), nodesOf(world, "b")]).toEqual([["node1"], ["node2"]])
  })

  it("waits for its own copy after it has lost its constraint", () => {
    const world = new StackWorld(["node1", "node2"])
      .deployStack({ a: app(on("node1")), b: other(on("node2")) })
      .after(10)
    world.deployStack({ a: app(), b: other() }).after(30).down("node2")
    expect([nodesOf(world.after(60), "b"), nodesOf(world.up("node2").after(60), "b")]).toEqual([[], ["node2"]])
  })
})
