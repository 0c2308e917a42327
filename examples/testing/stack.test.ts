import { always, assertProperty, type ClusterRun, clusterSchedules, eventually } from "drydock/chaos"
import { Cluster } from "drydock/sim"
import * as fc from "fast-check"
import { expect, it } from "vitest"

function deploy(cluster: Cluster, env: Record<string, string> = {}): void {
  cluster.deploy({ path: "stack.yml" }, "shop", { env })
  cluster.converge()
}

/** At most one host crashes. */
const oneCrash = clusterSchedules(fc, { workers: 3, faults: ["crash"], maxSteps: 6 }).filter(
  ({ steps }) => steps.filter((step) => step.do === "crash" || step.do === "stop").length <= 1,
)

const checks = () => [
  always<ClusterRun>("a replica runs", ({ cluster }) => cluster.running("shop_web").length >= 1),
  eventually<ClusterRun>("both replicas run", ({ cluster }) => cluster.converged()),
]

it("serves whichever host crashes", async () => {
  await assertProperty(fc, oneCrash, checks(), { setup: deploy, numRuns: 10 })
})

it("replaces the task of a worker that crashes", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 3 })
  deploy(cluster)

  cluster.crash(cluster.hostOf(cluster.running("shop_web")[0]))
  cluster.converge({ within: "30s" })

  expect(cluster.running("shop_web")).toHaveLength(2)
})

it("replaces a task that hangs", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  deploy(cluster)
  const [task] = cluster.running("shop_web")

  cluster.hangTask(task)
  cluster.converge({ within: "3m" })

  expect(cluster.running("shop_web").map(({ ID }) => ID)).not.toContain(task?.ID)
})

it("finds a planted bug: the stack is pinned to one worker", async () => {
  const setup = (cluster: Cluster) => {
    cluster.deploy({ path: "stack.yml" }, "shop", { env: { WEB_NODES: "node.hostname == worker1" } })
    cluster.scale("shop_web", 1)
    cluster.converge()
  }
  const failure = async () => assertProperty(fc, oneCrash, checks(), { setup, seed: 1 })
  await expect(failure).rejects.toThrow(/^a replica runs: .*shrunk to 1 step.* worker1 (crashed|stopped)/s)
})
