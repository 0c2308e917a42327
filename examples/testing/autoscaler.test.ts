// Import this before the tool, which may keep the timers that it finds when it loads.
import { AsyncCluster } from "drydock/sim/async"
import * as fc from "fast-check"
import { expect, it, onTestFinished } from "vitest"
import { autoscale } from "./autoscaler.js"

const managers = ["manager1", "manager2", "manager3"]
const stack = "services: { web: { image: nginx:1.27 } }"

const replicas = (cluster: AsyncCluster): number => cluster.service("shop_web").Spec.Mode?.Replicated?.Replicas ?? 0

function startCluster(needed: () => number, retryBlindly = false): AsyncCluster {
  const cluster = new AsyncCluster({ seed: 1, workers: 1 })
  cluster.deploy({ text: stack }, "shop")
  const urls = managers.map((name) => cluster.url(name))
  cluster.launch(() => autoscale({ managers: urls, service: "shop_web", needed, retryBlindly }))
  return cluster
}

it("scales up through a lost answer and a crashed manager", async () => {
  const cluster = startCluster(() => 5)
  onTestFinished(() => cluster.close())
  cluster.always("at most five replicas", () => replicas(cluster) <= 5)

  cluster.loseNextAnswer(/POST .*\/update/)
  await cluster.run("15s")
  cluster.crash(cluster.requests.at(-1)?.host)
  await cluster.until(() => replicas(cluster) === 5, { within: "2m" })
  await cluster.untilConverged()

  expect(cluster.running("shop_web")).toHaveLength(5)
  expect(cluster.requests.filter(({ answerLost }) => answerLost)).toHaveLength(1)
})

const step = fc.oneof(
  fc.record({ do: fc.constant("need"), replicas: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ do: fc.constant("lose an answer") }),
  fc.record({ do: fc.constantFrom("crash", "start"), host: fc.constantFrom("manager1", "manager2") }),
)

/** Whatever happens, the service never has more replicas than were ever needed. */
const neverOvershoots = (retryBlindly: boolean) =>
  fc.asyncProperty(fc.array(step, { maxLength: 10 }), async (steps) => {
    let needed = 1
    let peak = 1
    const cluster = startCluster(() => needed, retryBlindly)
    try {
      cluster.always("no more replicas than were needed", () => replicas(cluster) <= peak)
      for (const next of steps) {
        if (next.do === "need") needed = next.replicas
        else if (next.do === "lose an answer") cluster.loseNextAnswer(/POST .*\/update/)
        else cluster[next.do](next.host)
        peak = Math.max(peak, needed)
        await cluster.run("12s")
      }
    } finally {
      cluster.close()
    }
  })

it("never overshoots", async () => {
  await fc.assert(neverOvershoots(false), { seed: 1, numRuns: 20 })
})

it("finds a planted bug: a blind retry after a lost answer scales twice", async () => {
  const error = await fc.assert(neverOvershoots(true), { seed: 1 }).catch((thrown: Error) => thrown)
  expect(String(error?.cause)).toMatch(/"no more replicas than were needed" does not hold.*\(answer lost\)/s)
  const counterexample = /^Counterexample: .*/m.exec(String(error))?.[0] ?? ""
  expect(counterexample).toContain("lose an answer")
  expect(counterexample.match(/"do"/g)?.length).toBeLessThanOrEqual(6)
})
