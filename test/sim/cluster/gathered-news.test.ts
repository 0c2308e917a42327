import { afterEach, describe, expect, it, vi } from "vitest"
import { Drains } from "../../../nodes/manager/dispatcher/drains.ts"
import { NetworkUpdates } from "../../../nodes/manager/dispatcher/network-updates.ts"
import { NewsPace } from "../../../nodes/manager/dispatcher/news-pace.ts"
import { digestOf } from "../../../nodes/network/digest.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { SimulatedPlatform } from "../../../sim/world/platform.ts"

afterEach(() => {
  vi.restoreAllMocks()
  Reflect.deleteProperty(SimulatedPlatform.prototype, "networksApplied")
})

function deploy(cluster: Cluster, tag: string, replicas = 40, monitor = "5s"): void {
  const web = {
    image: `nginx:${tag}`,
    ports: ["8080:80"],
    deploy: { replicas, update_config: { parallelism: 20, monitor } },
  }
  cluster.deploy({ text: JSON.stringify({ services: { web }, networks: { default: { attachable: true } } }) }, "shop")
}

/** The hosts that believe something else of their networks than the leader. */
function mistaken({ world }: Cluster): ReadonlyArray<string> {
  const store = world.bestStore() ?? expect.unreachable()
  const updates = new NetworkUpdates()
  return world.hosts
    .filter(({ nodeId, view }) => digestOf(view?.records.values() ?? []) !== digestOf(updates.all(store, nodeId)))
    .map(({ name }) => name)
}

describe("on a network of over 32 nodes", () => {
  it("every node knows of all tasks after converge, however short their monitoring period is", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 124 })
    for (const replicas of [5, 10, 15]) {
      deploy(cluster, "1.27", replicas, "1ms")
      cluster.converge()
      expect(mistaken(cluster)).toEqual([])
    }
  })

  it("views agree after loss, an election, an attachment and a drain, and reading them changes no run", () => {
    const run = (isRead: boolean) => {
      const cluster = new Cluster({ seed: 1, managers: 3, workers: 37 })
      if (isRead) mistaken(cluster)
      deploy(cluster, "1.27")
      cluster.converge()
      const traffic = cluster.traffic("http://localhost:8080/")
      cluster.setNetwork({ loss: 0.1, duplication: 0.05 })
      deploy(cluster, "1.28")
      cluster.drain("worker1")
      cluster.isolate("worker2")
      cluster.apply({
        type: "attach",
        host: "worker3",
        attachments: [{ id: "a".repeat(25), network: "shop_default", names: ["plain"] }],
      })
      cluster.run("3s")
      cluster.crash(cluster.leader())
      cluster.run("25s")
      cluster.recover()
      cluster.converge()
      const names = cluster.exec(cluster.running()[0], "getent hosts tasks.web; getent hosts plain").stdout
      expect(names).toContain("plain")
      expect(mistaken(cluster)).toEqual([])
      return { names, requests: traffic.stop(), events: cluster.world.queue.processed, tasks: cluster.tasks() }
    }
    expect(run(false)).toEqual(run(true))
  })

  it("a task is drained only once it has left every load balancer, however long its news is held back", () => {
    const applying: Array<() => void> = []
    // Real hosts confirm what they have applied.
    Object.assign(SimulatedPlatform.prototype, { networksApplied: (done: () => void) => applying.push(done) })
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 39 })
    deploy(cluster, "1.27")
    cluster.converge()

    const { add } = NewsPace.prototype
    vi.spyOn(NewsPace.prototype, "add").mockImplementation(function (this: NewsPace, nodeId) {
      add.call(this, nodeId, 15_000)
    })
    const takes = vi.spyOn(Drains.prototype, "take")
    cluster.scale("shop_web", 35)
    cluster.runUntil(() => {
      for (const done of applying.splice(0)) done()
      return takes.mock.results.some(({ value }) => value.size > 0)
    })

    const serving = cluster.world.hosts.flatMap(({ view }) =>
      view?.networks.map((id) => view.endpoints(id).filter(({ isActive }) => isActive).length),
    )
    expect(new Set(serving)).toEqual(new Set([35]))
  })
})
