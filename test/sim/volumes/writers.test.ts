import { describe, expect, it } from "vitest"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { sharingOf } from "../../../scheduler/volumes/sharing.ts"
import type { Cluster } from "../../../sim/index.ts"
import { database, withTask, withVolume } from "./helper.ts"

function runStandalone(cluster: Cluster, readOnly = false): void {
  cluster.apply({ type: "engine", host: "worker1", request: { op: "pull", image: "busybox:1" } })
  cluster.run("10s")
  cluster.act({ do: "run", host: "worker1", volume: "data", image: "busybox:1", command: ["sleep", "100"], readOnly })
  cluster.run("2s")
}

function restart(cluster: Cluster): void {
  cluster.act({ do: "force-update", service: "db" })
}

const errorsOf = (cluster: Cluster, service: string): string =>
  cluster
    .tasks(service)
    .flatMap(({ Status }) => Status.Err ?? [])
    .join()

const labelled = (spec: ServiceSpec, labels: Record<string, string>): ServiceSpec => ({
  ...spec,
  Labels: { ...spec.Labels, ...labels },
})

const inStack = (stack: string, name: string): ServiceSpec =>
  labelled(withVolume(`${stack}_${name}`, "follow"), { "com.docker.stack.namespace": stack })

describe("beside a standalone container", () => {
  it("a task waits, names it, and starts once it has exited", () => {
    const { cluster, seen } = database("follow")
    runStandalone(cluster)
    restart(cluster)
    expect(seen()).toEqual([])
    expect(errorsOf(cluster, "db")).toMatch(/the container (run-\w+) writes to; stop it with 'docker stop \1'/)
    cluster.run("60s")
    expect(seen()).toEqual(["worker1: first"])
    expect(errorsOf(cluster, "db")).toBe("")
  })

  it("a task starts if the container only reads", () => {
    const { cluster, seen } = database("follow")
    runStandalone(cluster, true)
    restart(cluster)
    expect(seen()).toEqual(["worker1: first"])
  })

  it("a task that only reads starts", () => {
    const { cluster, seen } = database("follow")
    runStandalone(cluster)
    const Mounts = [{ Type: "volume", Source: "data", Target: "/data", ReadOnly: true } as const]
    cluster.createService(withTask(withVolume("reader", undefined), { ContainerSpec: { Mounts } }))
    expect(seen("reader")).toEqual(["worker1: first"])
  })

  it("a waiting task starts once its service has the label that it names", () => {
    const { cluster, seen } = database("follow")
    runStandalone(cluster)
    restart(cluster)
    expect(seen()).toEqual([])
    cluster.updateService("db", (spec) => labelled(spec, { "drydock.share": "true" }))
    expect(seen()).toEqual(["worker1: first"])
  })

  it("a task starts if the two shared the volume before it was guarded", () => {
    const { cluster, seen } = database(undefined)
    runStandalone(cluster)
    cluster.updateService("db", (spec) => labelled(spec, { "drydock.volume": "stay" }))
    cluster.run("5s")
    restart(cluster)
    expect(seen()).toEqual(["worker1: first"])
  })
})

describe("beside another service", () => {
  function withShop() {
    const site = database("follow")
    site.cluster.removeService("db")
    site.cluster.createService(inStack("shop", "db"))
    site.runsOn("worker1", "shop_db")
    return site
  }

  it.each([
    ["stack", inStack("store", "db")],
    ["service", inStack("shop", "postgres")],
  ])("a renamed %s waits until the old one is removed", (_, spec) => {
    const { cluster, seen } = withShop()
    cluster.createService(spec)
    expect(seen(spec.Name)).toEqual([])
    expect(errorsOf(cluster, spec.Name)).toContain("remove the service shop_db")
    cluster.removeService("shop_db")
    expect(seen(spec.Name)).toEqual(["worker1: first"])
  })

  it("only one of two such services starts after a reboot", () => {
    const { cluster, seen } = withShop()
    cluster.createService(inStack("store", "db"))
    cluster.crash("worker1")
    cluster.run("60s")
    cluster.start("worker1")
    expect([...seen("shop_db"), ...seen("store_db")]).toEqual(["worker1: first"])
  })

  it("another program starts, even from another stack", () => {
    const { cluster, seen } = withShop()
    cluster.createService(withTask(inStack("tools", "files"), { ContainerSpec: { Image: "redis:7" } }))
    expect(seen("tools_files")).toEqual(["worker1: first"])
  })

  it("equal services of one file start", () => {
    const { cluster, seen } = database("follow")
    const service = "{ image: nginx:1, volumes: [files:/data], deploy: { labels: [drydock.volume=follow] } }"
    cluster.deploy({ text: `services:\n  a: ${service}\n  b: ${service}\nvolumes:\n  files:\n` }, "pair")
    expect([...seen("pair_a"), ...seen("pair_b")]).toHaveLength(2)
  })

  it("services that 0.5.0 has recorded on one volume go on sharing it", () => {
    const { cluster, seen } = withShop()
    cluster.createService(inStack("store", "db"))
    seen("store_db")
    const store = cluster.world.bestStore() ?? expect.unreachable()
    const record = store.get("volumes", "data") ?? expect.unreachable()
    const Users = record.Users.map(({ IsLater: _, ...user }) => user)
    expect(sharingOf(store, record).rivals).toEqual([["shop_db", "store_db"]])
    expect(sharingOf(store, { ...record, Users }).rivals).toEqual([])
  })
})
