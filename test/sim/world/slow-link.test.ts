import { expect, test } from "vitest"
import { claimsOfService } from "../../../scheduler/volumes/claims.ts"
import { problemsOf } from "../../../sim/cluster/problems.ts"
import { Cluster } from "../../../sim/index.ts"

const data = "0123456789".repeat(100_000)

function clusterAt(bandwidth: number): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 1, strict: false })
  const names = cluster.world.hosts.map(({ name }) => name)
  for (const a of names) for (const b of names) if (a < b) cluster.setLink(a, b, { bandwidth })
  return cluster
}

const followerOf = (cluster: Cluster) => (cluster.leader() === "manager1" ? "manager2" : "manager1")
const onWorker = { Constraints: ["node.role==worker"] }

const operations: Record<string, (cluster: Cluster) => void> = {
  "three configs through a follower"(cluster) {
    for (const Name of ["a", "b", "c"])
      cluster.request({ op: "config.create", spec: { Name, Data: btoa(data) } }, { at: followerOf(cluster) })
  },
  "twenty replicas with a config"(cluster) {
    const Configs = [
      {
        ConfigID: cluster.createConfig("a", data),
        ConfigName: "a",
        File: { Name: "/a", UID: "0", GID: "0", Mode: 0o444 },
      },
    ]
    const TaskTemplate = { ContainerSpec: { Image: "nginx", Configs }, Placement: onWorker }
    cluster.createService({ Name: "web", Mode: { Replicated: { Replicas: 20 } }, TaskTemplate })
    cluster.runUntil(() => cluster.world.host("worker1")?.engine.containers().length === 20)
  },
  "twenty readers of a log"(cluster) {
    const Command = ["sh", "-c", `for i in $(seq 300); do echo ${data.slice(0, 1_000)}; done; exec sleep 1d`]
    const id = cluster.createService({
      Name: "web",
      TaskTemplate: { ContainerSpec: { Image: "busybox", Command }, Placement: onWorker },
    })
    cluster.converge()
    const seen = { lines: 0, ends: 0 }
    const control = cluster.world.host(followerOf(cluster))?.node?.control ?? expect.unreachable()
    for (let n = 0; n < 20; n++) {
      const options = { follow: false, stdout: true, stderr: true, tail: 280 }
      const reader = control.readLogs({ services: [id], tasks: [] }, options, (chunk) => {
        if (chunk.type === "end") return void seen.ends++
        seen.lines += chunk.parts.flatMap(({ entries }) => entries).length
        cluster.world.queue.after(0, () => reader.taken(chunk.ticket ?? ""))
      })
    }
    cluster.runUntil(() => seen.ends === 20)
    expect(seen.lines).toBe(20 * 280)
  },
}

test.each(Object.entries(operations))("%s take longer at 2 Mbit/s, but hardly more bytes", (_, operation) => {
  const measure = (bandwidth: number) => {
    const cluster = clusterAt(bandwidth)
    const sessions = () => cluster.world.hosts.map(({ node }) => node?.agent?.session?.id)
    cluster.run("1s")
    const before = sessions()
    operation(cluster)
    expect(sessions()).toEqual(before)
    return { bytes: cluster.world.wire.bytes, now: cluster.now }
  }
  const [fast, slow] = [measure(1e9), measure(2e6)]
  expect(slow.now - fast.now).toBeGreaterThan(10_000)
  expect(slow.bytes / fast.bytes).toBeLessThan(1.2)
})

test.each([
  ["worker1", "leader"],
  ["leader", "worker1"],
])("a cut from %s to %s is noticed as quickly on a slow link", (from, to) => {
  const span = (bandwidth: number) => {
    const cluster = clusterAt(bandwidth)
    cluster.run("1s")
    cluster.act({ do: "cut", host: from, other: to, oneWay: true })
    return cluster.runUntil(() => cluster.node("worker1").Status.State === "down")
  }
  expect(span(2e6) - span(1e9)).toBeLessThan(100)
})

test("a bandwidth must be a number of bits per second", () => {
  expect(() => clusterAt(2)).toThrow("bits per second")
})

test("a report that cannot be sent is a problem until its cause is gone", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  const names = Array.from({ length: 35 }, (_, at) => `site${at}`)
  cluster.act({ do: "attach", host: "worker1", attachments: [{ id: "a".repeat(25), network: "front", names }] })
  cluster.run("10s")
  expect(problemsOf(cluster.world, cluster.world.bestStore())).toMatchObject([
    {
      Cause: "worker1 cannot send a report, because it exceeds a limit",
      Evidence: [expect.stringContaining("container site0")],
    },
  ])
  cluster.act({ do: "attach", host: "worker1", attachments: [] })
  cluster.run("10s")
  expect(problemsOf(cluster.world, cluster.world.bestStore())).toEqual([])
})

test("twice the volumes take about twice the bytes, and their names are worked out once", () => {
  const bytesFor = (count: number) => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1, strict: false })
    cluster.setLink("manager1", "worker1", { bandwidth: 2e6 })
    const Mounts = Array.from(
      { length: count },
      (_, at) => ({ Type: "volume", Source: `data${at}-{{.Task.Slot}}`, Target: `/data${at}` }) as const,
    )
    const id = cluster.createService({
      Name: "db",
      Labels: { "drydock.volume": "follow" },
      TaskTemplate: { ContainerSpec: { Image: "nginx", Mounts }, Placement: onWorker },
    })
    cluster.converge()
    const store = cluster.world.bestStore() ?? expect.unreachable()
    const claim = () => claimsOfService(store, store.get("services", id) ?? expect.unreachable(), 1)[0]
    expect(claim()?.name).toBe("data0-1")
    expect(claim()).toBe(claim())
    return cluster.world.wire.bytes
  }
  expect(bytesFor(80) / bytesFor(40)).toBeLessThan(2.5)
})
