import * as chaos from "drydock/chaos"
import { Cluster } from "drydock/sim"
import * as fc from "fast-check"
import { expect, it } from "vitest"

function setup(cluster: Cluster): void {
  cluster.deploy({ path: "stack.yml" }, "shop")
  cluster.converge()
}

const oneCrash = chaos.clusterSchedules(fc, { workers: 3, faults: ["crash"], maxFaults: 1 })
const serves = chaos.outageAtMost("http://localhost:8080/", "5s")

it("serves whichever host crashes", async () => {
  await chaos.assertProperty(fc, oneCrash, [serves], { setup, numRuns: 10 })
}, 60_000)

it("replaces the task of a worker that crashes", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 3 })
  setup(cluster)

  cluster.crash(cluster.hostOf(cluster.running("shop_web")[0]))
  cluster.converge({ within: "30s" })

  expect(cluster.running("shop_web")).toHaveLength(2)
})

it("replaces a task that hangs", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  setup(cluster)
  const [task] = cluster.running("shop_web")

  cluster.hangTask(task)
  cluster.converge({ within: "3m" })

  expect(cluster.running("shop_web").map(({ ID }) => ID)).not.toContain(task?.ID)
})

it("finds a planted bug: the stack is pinned to one worker", async () => {
  const pinned = (cluster: Cluster) => {
    cluster.deploy({ path: "stack.yml" }, "shop", { env: { WEB_NODES: "node.hostname == worker1" } })
    cluster.scale("shop_web", 1)
    cluster.converge()
  }
  const failure = async () => chaos.assertProperty(fc, oneCrash, [serves], { setup: pinned, seed: 1 })
  await expect(failure).rejects.toThrow(/^longest outage: .*shrunk to 1 step.* worker1 (crashed|stopped)/s)
}, 60_000)

const workload: chaos.StackWorkload = {
  add: (value) => ({ url: `http://localhost:8080/orders/${value}`, method: "PUT" }),
  list: () => ({ url: "http://localhost:8080/orders" }),
}

const deployOrders = (env: Record<string, string>) => (cluster: Cluster) => {
  cluster.deploy({ path: "orders.yml" }, "shop", { env })
  cluster.converge()
}

it("loses no order whichever host crashes", async () => {
  await chaos.assertProperty(fc, oneCrash, [chaos.noLostWrites()], { setup: deployOrders({}), workload, numRuns: 10 })
}, 120_000)

it("finds a planted bug: Redis has no append-only file", async () => {
  const options = { setup: deployOrders({ APPENDONLY: "no" }), workload, seed: 1 }
  const failure = async () => chaos.assertProperty(fc, oneCrash, [chaos.noLostWrites()], options)
  await expect(failure).rejects.toThrow(/^no lost writes: .*"host":"host of shop_redis"/s)
}, 120_000)
