import { describe, expect, it } from "vitest"
import { hours, minutes } from "../../../core/instant.ts"
import { AsyncCluster } from "../../../sim/async/index.ts"
import { Cluster } from "../../../sim/index.ts"
import { deploy } from "../../../testbed/simulated-year.ts"

function shop(): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
  deploy(cluster, "shop", 1)
  cluster.converge()
  return cluster
}

function eventsDuring({ world }: Cluster, act: () => void): number {
  const before = world.queue.processed
  act()
  return world.queue.processed - before
}

describe("skip", () => {
  it("passes exactly the given time, and causes no election and no write", () => {
    const cluster = shop()
    // The leader is about to store that the release is good.
    cluster.run("1s")
    const state = () => [cluster.leader(), cluster.world.bestStore()?.index, cluster.containers()]
    const before = state()
    const start = cluster.now
    for (const span of ["3d", "1d12h", "12m", "1m", 0]) cluster.skip(span)
    expect(cluster.now - start).toBe(hours(108) + minutes(13))
    cluster.run("1m")
    expect(state()).toEqual(before)
  })

  it.each<readonly [string, (cluster: Cluster) => void]>([
    ["a healthy cluster", () => {}],
    ["a dead manager", (cluster) => cluster.crash("manager2")],
    ["an isolated manager", (cluster) => cluster.isolate("manager2")],
    ["a frozen worker", (cluster) => cluster.freeze("worker1")],
    ["no quorum", (cluster) => cluster.partition(["manager1"], ["manager2"], ["manager3"])],
  ])("needs fewer events for a day with %s than run does for an hour, and the cluster recovers", (_, fault) => {
    const cluster = shop()
    const hour = 60 * eventsDuring(cluster, () => cluster.run("1m"))
    fault(cluster)
    expect(eventsDuring(cluster, () => cluster.skip("1d"))).toBeLessThan(hour)
    cluster.recover()
    cluster.converge()
    expect(cluster.containers("shop_web")).toHaveLength(2)
  })

  it("leaves the usual timeouts for elections, nodes and health checks", () => {
    const cluster = shop()
    cluster.skip("1d")
    const leader = cluster.leader() ?? ""
    cluster.crash(leader)
    cluster.runUntil(() => cluster.leader() !== undefined, { within: "3s" })
    cluster.skip("1d")
    cluster.crash("worker1")
    cluster.runUntil(() => cluster.node("worker1").Status.State === "down", { within: "17s" })
    cluster.skip("1d")
    const [task] = cluster.running("shop_web")
    cluster.hangTask(task)
    cluster.runUntil(() => cluster.running().every(({ ID }) => ID !== task?.ID), { within: "2m" })
  })

  it("restarts a periodic task at its time, and every manager learns of it", () => {
    const cluster = new Cluster({ seed: 1, workers: 0 })
    const text = "services: {cron: {image: busybox, command: [date, +%H:%M], deploy: {restart_policy: {delay: 7h}}}}"
    cluster.deploy({ text }, "app")
    cluster.skip("1d")
    expect(cluster.logs("app_cron").map(({ text }) => text.trim())).toEqual(["09:00", "16:00", "23:00", "06:00"])
    expect(new Set(cluster.world.managers.map(({ manager }) => manager?.store.index)).size).toBe(1)
  })

  it("renews certificates, except that of a host that is off for longer than it is valid", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    cluster.crash("worker2")
    cluster.skip("100d")
    cluster.start("worker2")
    cluster.run("1m")
    expect(["worker1", "worker2"].map((name) => cluster.node(name).Status.State)).toEqual(["ready", "down"])
  })

  it.each(["30 days", "-1d", "d", Number.POSITIVE_INFINITY])("refuses %s", (span) => {
    expect(() => new Cluster({ seed: 1, managers: 1, workers: 0 }).skip(span)).toThrow(TypeError)
  })

  it("runs the tools of an AsyncCluster, and handles a fault that one injects as quickly as ever", async () => {
    const cluster = new AsyncCluster({ seed: 1, workers: 0 })
    try {
      const leader = cluster.leader() ?? ""
      const url = `${cluster.url(leader === "manager1" ? "manager2" : "manager1").replace("tcp", "http")}/services`
      const statuses: Array<number> = []
      cluster.launch(() => {
        setInterval(async () => statuses.push((await fetch(url)).status), hours(10))
        setTimeout(() => cluster.crash(leader), hours(20) - 5_000)
      })
      await cluster.skip("2d")
      expect(statuses).toEqual([200, 200, 200, 200])
    } finally {
      cluster.close()
    }
  })
})
