import { describe, expect, it } from "vitest"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { sharingOf } from "../../../scheduler/data/sharing.ts"
import { guardId } from "../../../scheduler/volumes/orders.ts"
import { changeVolume, expectedCopy } from "../../../scheduler/volumes/records.ts"
import { applyVolumeReport } from "../../../scheduler/volumes/reports.ts"
import type { Cluster } from "../../../sim/index.ts"
import { database, withTask, withVolume } from "./volume-cluster.ts"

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

  it("a task starts if its container has that label, as with `labels` in a compose file", () => {
    const { cluster, seen } = database("follow")
    runStandalone(cluster)
    cluster.updateService("db", (spec) => withTask(spec, { ContainerSpec: { Labels: { "drydock.share": "true" } } }))
    expect(seen()).toEqual(["worker1: first"])
  })

  it.each([
    [1, ["other"]],
    [0, []],
  ])("a service with %d replicas at the upgrade from 0.5.0 goes on sharing with %j", (Replicas, expected) => {
    const { cluster, seen } = database("follow")
    cluster.updateService("db", (spec) => ({ ...spec, Mode: { Replicated: { Replicas } } }))
    seen()

    const tx = cluster.world.bestStore()?.begin(0) ?? expect.unreachable()
    const record = changeVolume(tx, "data", { Sharers: undefined })
    applyVolumeReport(tx, record.Home ?? "", { name: "data", id: guardId(record), state: "plain", sharers: ["other"] })
    expect(tx.get("volumes", "data")?.Sharers).toEqual(expected)
  })

  it("a volume counts as newly protected until its guard reports, even if a query sees the new mark first", () => {
    const tx = database("follow").cluster.world.bestStore()?.begin(0) ?? expect.unreachable()
    const stored = () => tx.get("volumes", "data") ?? expect.unreachable()
    const Identity = { ...(stored().Identity ?? expect.unreachable()), Adopts: "any" } as const
    const record = changeVolume(tx, "data", { Identity, Sharers: undefined, Query: { ID: "query", Of: "home" } })
    const found = { name: "data", state: "plain", mark: expectedCopy(record)?.mark ?? "none" } as const

    applyVolumeReport(tx, record.Home ?? "", { ...found, id: "query" })
    expect(expectedCopy(stored())?.adopts).toBe("own")
    applyVolumeReport(tx, record.Home ?? "", { ...found, id: guardId(record), sharers: [] })
    expect([expectedCopy(stored())?.adopts, stored().Sharers]).toEqual([undefined, []])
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

  const withVariable = (spec: ServiceSpec): ServiceSpec => withTask(spec, { ContainerSpec: { Env: ["ROLE=other"] } })
  const second = withVolume("second", undefined)
  const job: ServiceSpec = { ...second, Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } } }

  it.each([
    ["a service made by hand", second],
    ["a later service with another variable", withVariable(second)],
    ["a global service", { ...second, Mode: { Global: {} } }],
    ["a job, as of `compose run db`", job],
  ])("the same program waits as %s", (_, spec) => {
    const { cluster, seen } = database("follow")
    cluster.run("1m")
    cluster.createService(spec)
    expect([seen("second"), seen()]).toEqual([[], ["worker1: first"]])
    expect(errorsOf(cluster, "second")).toContain("remove the service db")
  })

  it.each([
    ["a service of the same deploy with another variable", "0s", withVariable(second)],
    ["a job with another variable", "1m", withVariable(job)],
    ["a service with another command", "1m", withTask(second, { ContainerSpec: { Command: ["sleep", "999"] } })],
  ] as const)("the same image starts as %s", (_, delay, spec) => {
    const { cluster, seen } = database("follow")
    cluster.run(delay)
    cluster.createService(spec)
    expect(seen()).toEqual(["worker1: first"])
    expect(cluster.tasks("second").map(({ Status }) => Status.State)).toEqual(["running"])
  })

  it("services that ran together before the volume was protected go on sharing it", () => {
    const { cluster, seen } = database(undefined)
    cluster.createService(labelled(second, { "com.docker.stack.namespace": "tools" }))
    seen("second")
    cluster.updateService("db", (spec) => labelled(spec, { "drydock.volume": "stay" }))
    cluster.run("5s")
    restart(cluster)
    expect([seen(), seen("second")]).toEqual([["worker1: first"], ["worker1: first"]])
  })

  it("a renamed service is recognized although a shipped image has another name", () => {
    const { cluster } = withShop()
    const { ID } = cluster.request({ op: "service.create", spec: inStack("shop", "postgres") })
    cluster.run("5s")

    const tx = cluster.world.bestStore()?.begin(0) ?? expect.unreachable()
    const service = tx.get("services", ID) ?? expect.unreachable()
    const Spec = withTask(service.Spec, { ContainerSpec: { Image: "drydock.invalid/shop/postgres:1" } })
    tx.update("services", { ...service, Spec })
    expect(sharingOf(tx, tx.get("volumes", "data") ?? expect.unreachable()).rivals).toHaveLength(1)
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
