import { expect, it } from "vitest"
import type { Action } from "../../../../sim/actions/table.ts"
import { Cluster } from "../../../../sim/index.ts"

const host = "worker2"
const [killDaemon, freeze, thaw] = [
  { do: "kill-daemon", host },
  { do: "freeze", host },
  { do: "thaw", host },
] as const
const [loseEngine, startEngine] = [
  { do: "engine-hangs", host },
  { do: "engine-up", host },
] as const

function shop(constraint: string): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
  const web = { image: "site:1", ports: ["8080:80"], deploy: { placement: { constraints: [constraint] } } }
  cluster.act({ do: "pause", host: "worker1" })
  cluster.deploy({ text: JSON.stringify({ services: { web } }) }, "shop")
  cluster.converge()
  cluster.act({ do: "activate", host: "worker1" })
  return cluster
}

function play(cluster: Cluster, steps: ReadonlyArray<Action>) {
  const traffic = cluster.traffic("http://worker1:8080/")
  for (const step of steps) {
    cluster.act(step)
    cluster.run("40s")
  }
  return traffic.stop()
}

it.each<readonly [string, ReadonlyArray<Action>]>([
  ["its daemon is killed", [killDaemon, thaw]],
  ["its daemon stalls", [freeze, thaw]],
  ["its engine is away", [loseEngine, startEngine]],
  ["the leader changes while its engine is away", [loseEngine, { do: "transfer" }, startEngine]],
  ["its daemon returns before its engine", [loseEngine, killDaemon, thaw, startEngine]],
  ["its engine returns before its daemon", [loseEngine, killDaemon, startEngine, thaw]],
])("a pinned task keeps its container and all requests when %s", (_, steps) => {
  const cluster = shop(`node.hostname==${host}`)
  const [before] = cluster.containers("shop_web")
  expect(play(cluster, steps).failed).toBe(0)
  expect(cluster.containers("shop_web")).toMatchObject([{ id: before?.id }])
  expect(cluster.converged()).toBe(true)
})

it("a task that was replaced while its engine was away serves until then, and stops at the engine's return", () => {
  const cluster = shop("node.role==worker")
  expect(play(cluster, [loseEngine, startEngine]).failed).toBe(0)
  expect(cluster.containers("shop_web")).toMatchObject([{ host: "worker1" }])
})

it("requests for a task whose host has crashed are refused once its node is down", () => {
  const cluster = shop(`node.hostname==${host}`)
  cluster.crash(host)
  cluster.run("30s")
  expect(Object.keys(play(cluster, [{ do: "transfer" }]).failures)).toEqual([expect.stringMatching(/refused/i)])
})

it.each([
  ["is reset if that task has data", ["data:/data"], true],
  ["stays open otherwise", [], false],
])("a connection to a task that was replaced on a node without its daemon %s", (_, volumes, isReset) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2, strict: false })
  const on = (constraint: string) => ({ placement: { constraints: [constraint] } })
  const write = "sleep 10; while echo PING; do sleep 1; done | nc db 7000 >/tmp/replies; sleep 1d"
  const db = { image: "busybox", command: "nc -l -p 7000 -e cat", volumes, deploy: on("node.role==worker") }
  const app = { image: "busybox", command: ["sh", "-c", write], deploy: on("node.role==manager") }
  cluster.request({ op: "volume.default", policy: "per-node" })
  cluster.act({ do: "pause", host: "worker1" })
  cluster.deploy({ text: JSON.stringify({ services: { db, app }, volumes: { data: {} } }) }, "shop")
  cluster.run("30s")
  for (const step of [{ do: "activate", host: "worker1" } as const, killDaemon]) cluster.act(step)

  function repliesAfterMinute(): number {
    cluster.run("1m")
    return cluster.exec(cluster.running("shop_app")[0], ["cat", "/tmp/replies"]).stdout.length
  }
  const before = repliesAfterMinute()
  expect([before > 0, repliesAfterMinute() === before]).toEqual([true, isReset])
})
