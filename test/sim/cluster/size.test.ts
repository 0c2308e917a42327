import { afterEach, describe, expect, it, vi } from "vitest"
import { ClusterStore } from "../../../core/store/store.ts"
import { NodeNetworks } from "../../../nodes/agent/node-networks.ts"
import { NewsPace } from "../../../nodes/manager/dispatcher/news-pace.ts"
import { Judge } from "../../../nodes/manager/stacks/judge.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"

afterEach(() => void vi.restoreAllMocks())

function deploy(cluster: Cluster, tag: string, deploy: object, others = {}): void {
  const web = {
    image: `nginx:${tag}`,
    ports: ["8080:80"],
    healthcheck: { test: "curl localhost", interval: "2s" },
    deploy,
  }
  cluster.deploy({ text: JSON.stringify({ services: { web, ...others } }) }, "shop")
}

function running(workers: number, keys: object, others = {}): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 3, workers })
  deploy(cluster, "1.27", keys, others)
  cluster.converge()
  return cluster
}

describe("an update on a network of 40 nodes", () => {
  const keys = { replicas: 40, update_config: { parallelism: 20, order: "start-first" } }

  function update() {
    const cluster = running(37, keys)
    const messages = vi.spyOn(NodeNetworks.prototype, "take")
    const traffic = cluster.traffic("http://localhost:8080/")
    deploy(cluster, "1.28", keys)
    cluster.converge()
    return { failed: traffic.stop().failed, messagesPerNode: messages.mock.calls.length / 40 }
  }

  it("loses no request, takes fewer messages than it has tasks, and makes no node index all endpoints", () => {
    const indexed = vi.spyOn(NodeNetworks.prototype, "view", "get")
    const { failed, messagesPerNode } = update()
    expect(failed).toBe(0)
    expect(messagesPerNode).toBeLessThan(40)
    expect(indexed).not.toHaveBeenCalled()
  })

  it("loses requests if gathered changes are held back for longer than a task goes on serving", () => {
    const { add } = NewsPace.prototype
    vi.spyOn(NewsPace.prototype, "add").mockImplementation(function (this: NewsPace, nodeId) {
      add.call(this, nodeId, 20_000)
    })
    expect(update().failed).toBeGreaterThan(0)
  })
})

it("a small cluster gets every change at once", () => {
  const gathered = vi.spyOn(NewsPace.prototype, "add")
  running(29, { replicas: 32 })
  expect(gathered).not.toHaveBeenCalled()
})

it("a wait reads no tasks while nothing changes", () => {
  const keys = { replicas: 4, update_config: { delay: "1h" } }
  const cluster = running(1, keys)
  deploy(cluster, "1.28", keys)
  cluster.run("30s")
  const reads = vi.spyOn(ClusterStore.prototype, "find")
  const readsWithin = (within: string) => {
    reads.mockClear()
    expect(() => cluster.converge({ within })).toThrow("shop_web: its update is in progress")
    return reads.mock.calls.filter(([table]) => table === "tasks").length
  }
  // Both end with the same report.
  expect(readsWithin("3m")).toBeLessThan(2 * readsWithin("1s"))
})

it("the leader judges an unchanged service once during a release, and again when its task fails", () => {
  const others = { db: { image: "redis" } }
  const cluster = running(1, { replicas: 8 }, others)
  deploy(cluster, "1.28", { replicas: 8 }, others)
  cluster.run("2s")
  const looks = vi.spyOn(Judge.prototype, "see")
  const judged = () => new Set(looks.mock.calls.map(([{ Spec }]) => Spec.Name))
  cluster.run("10s")
  expect(judged()).toEqual(new Set(["shop_web"]))
  cluster.failTask(cluster.running("shop_db")[0])
  cluster.run("1s")
  expect(judged()).toContain("shop_db")
})

describe("the library", () => {
  it("checks a condition only as often as `every` says, and still keeps to `within`", () => {
    const cluster = running(1, {})
    cluster.scale("shop_web", 10)
    const condition = vi.fn(() => cluster.running().length === 10)
    const took_ms = cluster.runUntil(condition, { every: "500ms" })
    expect(condition.mock.calls.length).toBeLessThanOrEqual(1 + took_ms / 500)

    const started = cluster.now
    expect(() => cluster.runUntil(() => false, { every: "1m", within: "10s" })).toThrow("within 10000 ms")
    expect(cluster.now - started).toBe(10_000)
  })

  it("removes a node's label that is set to null", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
    cluster.labelNode("worker1", { disk: "ssd", zone: "a" })
    cluster.labelNode("worker1", { disk: null, absent: null, empty: "" })
    expect(cluster.node("worker1").Spec.Labels).toEqual({ zone: "a", empty: "" })
  })

  it("scales through the named manager, and refuses an unknown option", () => {
    const cluster = running(1, {})
    expect(() => cluster.scale("shop_web", 2, { wait: true } as never)).toThrow("unknown option wait of scale")
    cluster.scale("shop_web", 2, { at: "manager2" })

    cluster.isolate("manager2")
    cluster.run("20s")
    expect(() => cluster.scale("shop_web", 3, { at: "manager2" })).toThrow()
    expect(cluster.service("shop_web").Spec.Mode).toEqual({ Replicated: { Replicas: 2 } })
  })

  it("places tasks on the hosts that offer their generic resources", () => {
    const sizes = { worker1: { genericResources: { gpu: 1 } }, worker2: { genericResources: { gpu: ["a", "b"] } } }
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 3, sizes })
    const generic_resources = [{ discrete_resource_spec: { kind: "gpu", value: 1 } }]
    deploy(cluster, "1.27", { replicas: 4, resources: { reservations: { generic_resources } } })
    cluster.run("20s")
    const gpus = cluster
      .running()
      .map((task) => `${cluster.hostOf(task)} ${cluster.exec(task, "echo $DOCKER_RESOURCE_GPU").stdout.trim()}`)
    expect(gpus.sort()).toEqual(["worker1 1", "worker2 a", "worker2 b"])
    expect(() => cluster.addHost("more", { genericResources: { gpu: -1 } })).toThrow("a count or a list of names")
  })
})
