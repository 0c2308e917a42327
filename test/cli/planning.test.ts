import * as Effect from "effect/Effect"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { main } from "../../cli/run.ts"
import { httpEngine } from "../../client/connection/http.ts"
import { seconds } from "../../core/instant.ts"
import { fromAnswer } from "../../nodes/api/http/route.ts"
import { Cluster } from "../../sim/index.ts"
import { Checkout } from "../client/deploy/project.ts"
import { type Served, serve } from "../nodes/api/served.ts"

const gibibyte = 2 ** 30
const cluster = new Cluster({ seed: "planning", managers: 1, workers: 3 })
let served: Served

beforeAll(async () => {
  served = await serve({ gateway: { request: (request) => Effect.suspend(() => fromAnswer(cluster.ask(request))) } })
  for (const [Name, Replicas, MemoryBytes] of [
    ["web", 4, gibibyte],
    ["big", 1, 20 * gibibyte],
  ] as const) {
    cluster.createService({
      Name,
      TaskTemplate: {
        ContainerSpec: { Image: "nginx:1", StopGracePeriod: 0 },
        Resources: { Reservations: { MemoryBytes } },
      },
      Mode: { Replicated: { Replicas } },
    })
  }
  cluster.runUntil(() => cluster.running("web").length === 4)
})
afterAll(() => served.close())

/** Runs a command line against the cluster, which lives on only while it is asked. */
async function drydock(...argv: ReadonlyArray<string>): Promise<string> {
  let text = ""
  const write = (more: string) => {
    text += more
  }
  const connect = () => ({
    engine: httpEngine(served.docker, "test"),
    host: served.docker,
    out: write,
    err: write,
    isTerminal: false,
    columns: 120,
    env: {},
    cwd: "/",
    stdin: async () => Buffer.from(""),
    now: () => cluster.now,
    sleep: async (milliseconds: number) => cluster.run(milliseconds),
    onInterrupt: () => () => {},
  })
  expect([await main(argv, { out: write, err: write, connect }), text]).toEqual([0, text])
  return text
}

const places = (): ReadonlyArray<string> => cluster.running("web").map((task) => `${task.ID} ${cluster.hostOf(task)}`)

describe("planning from the command line", () => {
  it("explains a pending task: every node with every verdict, and the nearest change", async () => {
    const text = await drydock("explain", "big")
    expect(text).toMatch(/^big\.1 \(\w+\) is pending: no suitable node \(insufficient resources on 4 nodes\)\n/)
    for (const node of ["manager1", "worker1", "worker2", "worker3"])
      expect(text).toMatch(new RegExp(`${node} +ready ok, resources NO \\(1\\d GiB short\\)`))
    expect(text).toMatch(/Smallest change that would make it fit: add 1\d GiB to \w+\n0 more tasks of big would fit\n$/)
  })

  it("explains where a task is, by its service or its ID", async () => {
    const [task] = cluster.running("web")
    expect(await drydock("explain", "web")).toMatch(/^web\.\d \(\w+\) is running: of 4 suitable nodes/)
    expect(await drydock("explain", task?.ID ?? "")).toContain(`(${task?.ID}) is running`)
  })

  it("shows what nodes have reserved, and how many more would fit", async () => {
    const text = await drydock("capacity", "web")
    expect(text.match(/ 1 \/ 8 GiB/g)).toHaveLength(4)
    expect(text).toMatch(/\n28 more of web would fit\n$/)
    expect(await drydock("node", "ls", "--capacity")).toBe(text.replace(/28 more.*\n$/, ""))
  })

  it("--dry-run shows what an update, a drain and a scaling would do, and changes nothing", async () => {
    const before = places()
    const index = cluster.service("web").Version.Index
    const update = await drydock("service", "update", "--dry-run", "--image", "nginx:2", "--update-delay", "5s", "web")
    expect(update).toContain("service web: its tasks get a new spec\n")
    expect(update.match(/ stop {3}web\.\d/g)).toHaveLength(4)
    expect(update).toMatch(/\+15\.0s {2}start {2}web\.\d/)
    const drain = await drydock("node", "update", "--availability", "drain", "--dry-run", "worker1")
    expect(drain).toContain("1 task would start, 1 stop, 0 would find no node\n")
    expect(await drydock("service", "update", "--dry-run", "--replicas", "1", "web")).toContain(
      "0 tasks would start, 3 stop, 0 would find no node\n",
    )
    cluster.run(seconds(20))
    expect(places()).toEqual(before)
    expect(cluster.service("web").Version.Index).toBe(index)
  })

  it("rebalance moves nothing with --dry-run, and no more tasks than --moves allows", async () => {
    for (const node of ["worker1", "worker2"]) cluster.drain(node)
    cluster.runUntil(() => cluster.running("web").every((task) => !/worker[12]/.test(cluster.hostOf(task) ?? "")))
    cluster.run(seconds(10))
    for (const node of ["worker1", "worker2"]) cluster.activate(node)
    cluster.run(seconds(10))
    const before = places()
    expect(await drydock("rebalance", "--dry-run")).toMatch(/^web\.\d would move from .*\nweb\.\d would move from /)
    cluster.run(seconds(10))
    expect(places()).toEqual(before)
    expect(await drydock("rebalance", "--moves", "1")).toMatch(/^web\.\d moves from \w+, probably to worker[12]\n$/)
    cluster.run(seconds(20))
    expect(places().filter((place) => !before.includes(place))).toHaveLength(1)
    await drydock("rebalance")
    cluster.run(seconds(20))
    expect(new Set(cluster.running("web").map((task) => cluster.hostOf(task))).size).toBe(4)
    expect(await drydock("rebalance")).toBe("No tasks to move\n")
  })
})

it("rebalances no task of a stack away from its image's volume", async () => {
  const shop = new Checkout({ strict: true })
  await shop.run("node", "update", "--availability", "pause", "manager1")
  expect((await shop.deploy("services: { cache: { image: redis, deploy: { replicas: 2 } } }")).code).toBe(0)
  await shop.run("node", "update", "--availability", "active", "manager1")
  shop.cluster.converge()
  expect(await shop.run("rebalance")).toEqual({ code: 0, text: "No tasks to move\n" })
})
