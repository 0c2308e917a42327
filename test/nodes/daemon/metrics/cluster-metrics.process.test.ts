import { spawnSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import type { Reader } from "../../../../core/store/reader.ts"
import { ClusterMetrics, objectsPerTurn } from "../../../../nodes/daemon/metrics/cluster-metrics.ts"
import { drydockAt } from "../../../cli/container/session.ts"
import { eventually } from "../../../support/eventually.ts"
import { reservePorts } from "../../../support/ports.ts"
import { LiveWorld } from "../live-world.ts"

const noPromtool = spawnSync("promtool", ["--version"]).status !== 0
if (noPromtool && process.env.CI === "true") throw new Error("there is no promtool: run tools/promtool.sh")
if (noPromtool) process.stderr.write("skipped: there is no promtool: run tools/promtool.sh\n")

function promtool(args: ReadonlyArray<string>, input = ""): void {
  const { status, stdout, stderr } = spawnSync("promtool", args, { input, encoding: "utf8" })
  expect(status, `${stdout}${stderr}`).toBe(0)
}

const port = await reservePorts()
const world: LiveWorld = new LiveWorld(2, (_at, _folder, address) => ({ metrics: { host: address, port } }))
const [manager = expect.unreachable(), worker = expect.unreachable()] = world.machines
const scrape = async ({ address } = manager): Promise<string> =>
  (await fetch(`http://${address}:${port}/metrics`)).text()
const run = (line: string) => drydockAt(manager.host, line.split(" "))
const shows = (...lines: ReadonlyArray<string | RegExp>) =>
  eventually("the metrics have these lines", async () => {
    const text = await scrape()
    for (const line of lines) expect(text).toMatch(typeof line === "string" ? `\n${line}\n` : line)
  })

beforeAll(async () => {
  await world.start()
  await run("swarm init")
  const token = (await run("swarm join-token -q worker")).stdout.trim()
  await drydockAt(worker.host, ["swarm", "join", "--token", token, `${manager.address}:2377`])
  const create = "service create --detach --no-resolve-image --name"
  await run(`${create} web --replicas 3 --replicas-max-per-node 1 busybox sleep 100000`)
  await run(`${create} agent --mode global busybox sleep 100000`)
  await run(`${create} job --mode replicated-job busybox true`)
  await run(`${create} crashy --restart-max-attempts 1 --restart-delay 1ms busybox false`)
})
afterAll(() => world.end())

it("the leader reports replicas, failed tasks and nodes", async () => {
  await shows(
    'drydock_service_replicas_desired{service="web"} 3',
    'drydock_service_replicas_running{service="web"} 2',
    'drydock_service_replicas_desired{service="agent"} 2',
    'drydock_service_replicas_running{service="agent"} 2',
    'drydock_service_replicas_running{service="crashy"} 0',
    'drydock_service_task_failures_total{service="crashy"} 2',
    'drydock_service_task_failures_total{service="web"} 0',
    'drydock_nodes{state="ready"} 2',
    'drydock_nodes{state="down"} 0',
  )
  expect(await scrape()).not.toContain('replicas_desired{service="job"}')
})

it("every node reports when its certificates expire", async () => {
  const text = await scrape(worker)
  const days = (name: string): number =>
    (Number(new RegExp(`expiry_timestamp_seconds{certificate="${name}"} (.*)`).exec(text)?.[1]) - Date.now() / 1_000) /
    86_400
  expect(Math.round(days("node"))).toBe(90)
  expect(Math.round(days("root") / 365)).toBe(20)
  expect(text).not.toContain("drydock_service_")
})

describe.skipIf(noPromtool)("promtool", () => {
  const rules = "examples/prometheus/alerts.yml"

  it("accepts the metrics of a manager and of a worker", async () => {
    for (const machine of [manager, worker]) promtool(["check", "metrics"], await scrape(machine))
  })

  it("accepts the example rules, and they pass their tests", () => {
    promtool(["check", "rules", rules])
    promtool(["test", "rules", "examples/prometheus/alerts.test.yml"])
  })

  it("the rules use only metrics that a manager has", async () => {
    const text = await scrape()
    // These have samples only while something is wrong, or for a stack with a check.
    const optional = ["drydock_service_without_data", "drydock_check_failing"]
    const expected = (name: string) => (optional.includes(name) ? `\n# TYPE ${name} ` : `\n${name}{`)
    for (const [name] of readFileSync(rules, "utf8").matchAll(/drydock_\w+/g)) expect(text).toContain(expected(name))
  })
})

it("a scrape reads a limited number of tasks in each turn of the event loop", async () => {
  const store = manager.daemon.node.manager?.store ?? expect.unreachable()
  const [task] = store.all("tasks")
  let inTurn = 0
  let most = 0
  function* manyTasks() {
    for (let count = 0; count < 100_000; count++) {
      if (inTurn++ === 0) setImmediate(() => (inTurn = 0))
      most = Math.max(most, inTurn)
      yield task
    }
  }
  const large: Reader = Object.assign(Object.create(null), {
    get: store.get.bind(store),
    all: store.all.bind(store),
    find: (table: string) => (table === "tasks" ? manyTasks() : []),
  })
  await new ClusterMetrics(0).render(large, true)
  expect(most).toBe(objectsPerTurn)
})

it("tasks on a node that is down do not count as running", async () => {
  await drydockAt(worker.host, ["swarm", "leave"])
  await shows(
    'drydock_nodes{state="down"} 1',
    /^drydock_node_ready\{node="machine1",.*\} 0$/m,
    'drydock_service_replicas_running{service="web"} 1',
  )
})

it("a manager that restarts does not count old failures again", async () => {
  await manager.crash()
  await manager.start()
  await shows('drydock_service_replicas_desired{service="web"} 3')
  expect(await scrape()).toContain('drydock_service_task_failures_total{service="crashy"} 0\n')
})
