// A database has the same rules whichever command has deployed it. These stacks have no labels.

import { describe, expect, it } from "vitest"
import { Cluster, type Task } from "../../../sim/index.ts"

const data = "/var/lib/postgresql/data"
const onWorkers = { placement: { constraints: ["node.role == worker"] } }
const nfs = { driver_opts: { type: "nfs", o: "addr=nas.invalid", device: ":/export/db" } }

function shop(db: object, { workers = 2, volume = {} } = {}) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers, strict: true })
  function deploy(more: object = {}): void {
    const own = { image: "postgres:17", environment: { POSTGRES_PASSWORD: "x" }, deploy: onWorkers, ...db, ...more }
    cluster.deploy({ text: JSON.stringify({ services: { db: own }, volumes: { data: volume } }) }, "shop")
    cluster.run("40s")
  }
  const read = (task: Task) => cluster.exec(task, `cat ${data}/row`).stdout.trim()
  const rows = () => cluster.running("shop_db").map(read).sort()
  const hosts = () =>
    cluster
      .containers("shop_db")
      .map(({ host }) => host)
      .sort()
  function restartContainer(): void {
    const [{ host, id: containerId } = expect.unreachable()] = cluster.containers("shop_db")
    cluster.apply({ type: "engine", host, request: { op: "stop", containerId, grace_ms: 0 } })
    cluster.run("1s")
    cluster.apply({ type: "engine", host, request: { op: "start", containerId } })
  }

  deploy()
  for (const task of cluster.running("shop_db")) cluster.exec(task, `echo slot ${task.Slot} >${data}/row`)
  cluster.run("20s")
  return { cluster, deploy, rows, hosts, restartContainer }
}

const storages: ReadonlyArray<readonly [string, object]> = [
  ["a named volume", { volumes: [`data:${data}`] }],
  ["a host folder", { volumes: [`/srv/db:${data}`] }],
  ["its image's volume", {}],
  ["an anonymous volume", { volumes: [data] }],
]

describe.each(storages)("a database on %s", (_, db) => {
  it("keeps its rows through a crash, an update, a stop and a lost node", () => {
    const { cluster, deploy, rows, hosts } = shop(db)
    const [home = ""] = hosts()
    const steps = [
      () => cluster.failTask(cluster.running("shop_db")[0]),
      () => deploy({ environment: { POSTGRES_PASSWORD: "x", V: "2" } }),
      () => [cluster.scale("shop_db", 0), cluster.run("30s"), cluster.scale("shop_db", 1)],
      () => [cluster.crash(home), cluster.run("1m"), expect(hosts()).toEqual([]), cluster.start(home)],
      () => [cluster.pause(home), cluster.failTask(cluster.running("shop_db")[0])],
    ]
    for (const step of steps) {
      step()
      cluster.run("1m")
      expect(rows()).toEqual(["slot 1"])
    }
  })

  it("has one server after docker restart", () => {
    const { cluster, rows, hosts, restartContainer } = shop(db)
    restartContainer()
    cluster.run("1m")
    expect([hosts().length, rows()]).toEqual([1, ["slot 1"]])
  })
})

describe("a database without a named volume", () => {
  it("takes its data along in a drain, and its spec stays as it was", () => {
    const { cluster, rows, hosts } = shop({})
    cluster.drain(hosts()[0] ?? "")
    cluster.run("1m")
    expect([rows(), cluster.services()[0]?.Spec.TaskTemplate.ContainerSpec?.Mounts]).toEqual([["slot 1"], undefined])
  })

  it("leaves its volume behind when it is removed, and a new service starts empty", () => {
    const { cluster, deploy, rows, hosts } = shop({})
    const { engine } = cluster.world.host(hosts()[0] ?? "") ?? expect.unreachable()
    cluster.removeStack("shop")
    cluster.run("1m")
    expect([engine.volumes().length, cluster.request({ op: "volume.homes" }).Volumes]).toEqual([1, []])
    deploy()
    expect(rows()).toEqual([""])
  })

  it.each([
    ["has a tmpfs", { volumes: [{ type: "tmpfs", target: data }] }],
    ["has the label per-node", { deploy: { ...onWorkers, labels: { "drydock.volume": "per-node" } } }],
    ["only runs a client", { command: "sleep 1d", init: true }],
    ["is Redis", { image: "redis:7" }],
  ])("fails over if it %s", (_, db) => {
    const { cluster, hosts } = shop(db)
    cluster.crash(hosts()[0] ?? "")
    cluster.run("1m")
    expect(hosts()).toHaveLength(1)
  })
})

describe("a database on a share", () => {
  const db = { volumes: [`data:${data}`] }

  it("does not fail over from a silent node until its owner says so", () => {
    const { cluster, hosts } = shop(db, { volume: nfs })
    const [home = ""] = hosts()
    const other = home === "worker1" ? "worker2" : "worker1"
    cluster.isolate(home)
    cluster.run("2m")
    expect(hosts()).toEqual([home])
    cluster.crash(home)
    cluster.request({ op: "volume.use", name: "shop_data", node: other, empty: false })
    cluster.run("1m")
    expect(hosts()).toEqual([other])
  })

  it("has one server after docker restart, which is a task's", () => {
    const { cluster, hosts, restartContainer } = shop(db, { volume: nfs })
    restartContainer()
    cluster.run("1m")
    expect([hosts().length, cluster.running("shop_db").length]).toEqual([1, 1])
  })
})

describe.each(storages.slice(0, 2))("a replica set on %s", (_, db) => {
  const set = { ...db, deploy: { ...onWorkers, replicas: 3 } }

  it("has no second member on a node while one is lost, and that one returns to its own", () => {
    const { cluster, rows, hosts } = shop(set, { workers: 3 })
    cluster.crash("worker2")
    cluster.run("1m")
    expect(hosts()).toEqual(["worker1", "worker3"])
    const waiting = cluster.tasks("shop_db").filter(({ Status }) => Status.State === "pending")
    expect(waiting.map(({ NodeID, Status }) => [NodeID, Status.Err])).toEqual([
      [undefined, expect.stringContaining("has it")],
    ])
    cluster.start("worker2")
    cluster.run("1m")
    expect(rows()).toEqual(["slot 1", "slot 2", "slot 3"])
  })

  it("gives each member its own data after all nodes have rebooted, one after the other", () => {
    const { cluster, hosts } = shop(set, { workers: 3 })
    const places = () =>
      cluster
        .running("shop_db")
        .map((task) => `${task.Slot} ${cluster.hostOf(task)}`)
        .sort()
    const before = places()
    for (const host of hosts()) cluster.crash(host)
    cluster.run("1m")
    for (const host of ["worker3", "worker1", "worker2"]) {
      cluster.start(host)
      cluster.run("20s")
    }
    expect(places()).toEqual(before)
  })

  it("replaces a lost member on a free node", () => {
    const { cluster, hosts } = shop(set, { workers: 4 })
    cluster.crash(hosts()[0] ?? "")
    cluster.run("1m")
    expect(new Set(hosts()).size).toBe(3)
  })
})
