import { execFileSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { answering, LiveCluster } from "../../testbed/cluster.ts"
import type { NodeProcess } from "../../testbed/node-process.ts"
import { tokensOf } from "../../testbed/views.ts"
import { interrupted } from "../live/interrupted.ts"
import { LightNode, SharedView, spreadSourceAddresses } from "./light-nodes.ts"
import { concurrently, cpu_ms, row, send, sum } from "./measure.ts"

export interface LargeOptions {
  readonly nodes: number
  readonly tasks: number
  readonly clients: number
}

const replicas = 100

/** Three real managers, and light workers on real links. */
export async function largeCluster(options: LargeOptions): Promise<void> {
  const probe = new URL("step-probe.js", import.meta.url).href
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ""} --import ${probe}`
  spreadSourceAddresses()
  const cluster = await LiveCluster.start({ managers: 3, workers: 0, place: () => ({ engine: "sim:" }) })
  try {
    await Promise.race([play(cluster.managers, options), interrupted()])
  } finally {
    await cluster.end({ keep: process.env.KEEP !== undefined })
  }
}

async function play(managers: ReadonlyArray<NodeProcess>, { nodes, tasks, clients }: LargeOptions): Promise<void> {
  const workers: Array<LightNode> = []
  const running = () => sum(workers.map((worker) => worker.running.size))
  const post = (path: string, body: object) => send(leaderOf(managers).socketPath, path, { body })
  row("", "longest step, ms", "leader's CPU, s", "elections", "nodes down", "leader's memory, MB", "took, s")

  await phase(`${nodes} nodes join`, managers, async () => {
    const leader = leaderOf(managers)
    const token = tokensOf(await leader.get("/swarm")).JoinTokens.Worker
    const view = new SharedView()
    await concurrently(2, nodes, async (i) =>
      workers.push(await LightNode.join(i, `${leader.address}:2377`, token, view)),
    )
    await until("every node has a session", () => workers.every(({ leader }) => leader !== undefined))
  })

  const services = Math.ceil(tasks / replicas)
  await phase(`${services * replicas} tasks are created and run`, managers, async () => {
    await concurrently(8, services, (i) =>
      post("/services/create", spec(`s${i}`, { Replicated: { Replicas: replicas } })),
    )
    await until("every task runs", () => running() >= services * replicas)
  })

  await phase("a global service on an overlay network", managers, async () => {
    await post("/networks/create", { Name: "all", Driver: "overlay", IPAM: { Config: [{ Subnet: "10.200.0.0/16" }] } })
    await post("/services/create", spec("everywhere", { Global: {} }, [{ Target: "all" }]))
    await until("it runs on every node", () => running() >= services * replicas + nodes)
  })

  await phase(`${clients} clients list all tasks at the leader`, managers, () =>
    concurrently(clients, clients, () => send(leaderOf(managers).socketPath, "/tasks", { discard: true })),
  )

  await phase("the leader is killed, until every node has a session", managers, async () => {
    const old = workers[0]?.leader
    await leaderOf(managers).end("SIGKILL")
    await until("every node is back", () => workers.every(({ leader }) => leader !== undefined && leader !== old))
  })

  await Promise.all(managers.map((manager) => manager.end("SIGKILL")))
  for (const manager of managers) {
    manager.start()
    execFileSync("taskset", ["-acp", "0", String(manager.pid)])
  }
  const restarted = lastTerm(managers)
  for (const manager of managers) await answering(manager)
  await phase("30 s after a restart of all managers on one core", managers, () => pause(30_000), restarted)
  row("nodes with a session then", workers.filter(({ leader }) => leader !== undefined).length)
}

const spec = (Name: string, Mode: object, Networks: ReadonlyArray<object> = []) => ({
  Name,
  TaskTemplate: {
    ContainerSpec: { Image: "busybox:1.36", Args: ["sleep", "1d"], Env: [`NAME=${Name}`, "LOG_LEVEL=info"] },
    Placement: { Constraints: ["node.role==worker"] },
    Networks,
  },
  Mode,
})

/** Prints what the managers went through while `act` ran. `term`: the last one before. */
async function phase(
  what: string,
  managers: ReadonlyArray<NodeProcess>,
  act: () => Promise<unknown>,
  term = lastTerm(managers),
): Promise<void> {
  const before = new Map(managers.map((manager) => [manager, cpu_ms(manager.pid)]))
  const downBefore = logged(managers, down).length
  const began = Date.now()
  await act()
  const leader = leaderOf(managers)
  const used_s = (cpu_ms(leader.pid) - (before.get(leader) ?? 0)) / 1_000
  // A step is logged at its end. One that ended at the very beginning belongs to what came before.
  const steps = logged(managers, /^long step (\d+) (\d+)$/gm).filter(([, at]) => Number(at) > began + 50)
  const longest = Math.max(0, ...steps.map(([, , ms]) => Number(ms))) || "under 20"
  const memory_kb = Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${leader.pid}/status`, "utf8"))?.[1])
  const wentDown = logged(managers, down).length - downBefore
  row(what, longest, used_s, lastTerm(managers) - term, wentDown, memory_kb / 1024, (Date.now() - began) / 1_000)
}

const down = /node is down node=light/g

const logged = (managers: ReadonlyArray<NodeProcess>, pattern: RegExp): ReadonlyArray<RegExpMatchArray> =>
  managers.flatMap((manager) => [...manager.log().matchAll(pattern)])

const highest = (matches: ReadonlyArray<RegExpMatchArray>): number =>
  Math.max(0, ...matches.map(([, term]) => Number(term)))

const lastTerm = (managers: ReadonlyArray<NodeProcess>): number => highest(logged(managers, / term=(\d+)/g))

function leaderOf(managers: ReadonlyArray<NodeProcess>): NodeProcess {
  const led = (manager: NodeProcess) => highest(logged([manager], / leads term=(\d+)/g))
  return managers.reduce((a, b) => (led(b) > led(a) ? b : a))
}

async function until(what: string, condition: () => boolean): Promise<void> {
  const deadline = Date.now() + 900_000
  while (!condition()) {
    if (Date.now() > deadline) throw new Error(`waited in vain until ${what}`)
    await pause(100)
  }
}
