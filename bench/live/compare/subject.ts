import { type Answer, call } from "../../../testbed/api.ts"
import { answering, LiveCluster, nodeName } from "../../../testbed/cluster.ts"
import type { Dockerd } from "../../../testbed/dockerd.ts"
import { eventually, hang_ms } from "../../../testbed/eventually.ts"
import type { Machine } from "../../../testbed/lan.ts"
import { idOf, nodesOf, type TaskView, tasksOf, tokensOf } from "../../../testbed/views.ts"

export interface Host {
  readonly machine: Machine
  readonly dockerd: Dockerd
}

/** A node of a measured cluster. */
export interface Member {
  readonly name: string
  /** Of its API. */
  readonly socketPath: string
  readonly pid: () => number | undefined
  readonly kill: () => Promise<void>
  /** Told to end in good order; does not wait until it has. */
  readonly stop: () => void
  readonly start: () => Promise<void>
}

/**
 * The cluster to measure, with either orchestrator: three managers and one worker (the last node) on the same engines.
 */
export interface Subject {
  readonly name: "Swarm" | "Drydock"
  readonly members: ReadonlyArray<Member>
  readonly end: () => Promise<void>
}

export const managers = 3
export const workers = 1

/** Docker's own swarm on the engines. */
export async function swarm(hosts: ReadonlyArray<Host>): Promise<Subject> {
  const [first, ...others] = hosts
  if (!first) throw new Error("no hosts")

  const { docker } = first.dockerd
  await docker("swarm", "init", "--advertise-addr", first.machine.address)
  const { body } = await call(first.dockerd.socketPath, "GET", "/swarm")
  const { JoinTokens } = tokensOf(body)
  for (const [at, { dockerd }] of others.entries()) {
    const token = at + 1 < managers ? JoinTokens.Manager : JoinTokens.Worker
    await dockerd.docker("swarm", "join", "--token", token, `${first.machine.address}:2377`)
  }

  const members = hosts.map(({ dockerd, machine }, at): Member => {
    return {
      name: hostName(at),
      socketPath: dockerd.socketPath,
      pid: () => dockerd.pid,
      kill: () => dockerd.kill(),
      stop: () => void dockerd.terminate(),
      start: async () => {
        await eventually(`dockerd on ${machine.address} has ended`, async () => {
          if (dockerd.pid !== undefined) throw new Error("it runs")
        })
        await dockerd.start()
      },
    }
  })
  const end = async () => {
    for (const { dockerd } of [...hosts].reverse()) await dockerd.docker("swarm", "leave", "--force")
  }
  await ready(members)
  return { name: "Swarm", members, end }
}

/** Drydock on the same engines, in the same network namespaces. `program` is another release's main.js. */
export async function drydock(hosts: ReadonlyArray<Host>, program?: string): Promise<Subject> {
  const place = (index: number) => {
    const host = hosts[index]
    if (!host) throw new Error("too few hosts")
    return { engine: `unix://${host.dockerd.socketPath}`, machine: host.machine, ...(program && { program }) }
  }
  const cluster = await LiveCluster.start({ managers, workers, place })
  const members = cluster.nodes.map((node): Member => {
    return {
      name: node.name,
      socketPath: node.socketPath,
      pid: () => node.pid,
      kill: async () => {
        await node.end("SIGKILL")
      },
      stop: () => node.signal("SIGTERM"),
      start: async () => {
        await node.end("SIGTERM")
        node.start()
      },
    }
  })
  // A daemon that only ends keeps its VXLAN devices for the containers, and Docker's swarm needs the same IDs.
  const end = async () => {
    try {
      for (const node of cluster.nodes.toReversed()) {
        node.start()
        await answering(node)
        const { status, error } = await node.call("POST", "/swarm/leave?force=true", { timeout_ms: hang_ms })
        if (status !== 200) throw new Error(`${node.name} has not left: ${status} ${error}`)
      }
    } finally {
      await cluster.end()
    }
  }
  return { name: "Drydock", members, end }
}

export const hostName = (at: number): string => nodeName(at, managers)

/** Waits until every node is ready and every manager reachable. */
export const ready = (members: ReadonlyArray<Member>): Promise<void> =>
  eventually(
    "all nodes are ready",
    async () => {
      const nodes = nodesOf(await get(members[0], "/nodes"))
      for (const { Description, Status, ManagerStatus } of nodes) {
        if (Status.State !== "ready") throw new Error(`${Description.Hostname} is ${Status.State}`)
        if ((ManagerStatus?.Reachability ?? "reachable") !== "reachable")
          throw new Error(`${Description.Hostname} is not reachable`)
      }
      if (nodes.length !== members.length) throw new Error(`${nodes.length} nodes`)
    },
    { every_ms: 200 },
  )

/** The command of all tasks. It exits at once on SIGTERM. */
export const command = ["sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"]

/** Until exactly this many tasks run, on nodes that the condition allows. Asked every 40 ms. */
export const running = (
  subject: Subject,
  count: number,
  where: (task: TaskView) => boolean = () => true,
): Promise<void> =>
  eventually(
    `${count} tasks run`,
    async () => {
      const filters = encodeURIComponent(JSON.stringify({ "desired-state": ["running"] }))
      const found = tasksOf(await get(subject.members[0], `/tasks?filters=${filters}`))
      const there = found.filter((task) => task.Status.State === "running" && where(task))
      if (there.length !== count) throw new Error(`${there.length} run`)
    },
    { every_ms: 40 },
  )

export async function get(member: Member | undefined, path: string): Promise<unknown> {
  return expectOk(await ask(member, "GET", path), path)
}

export async function post(member: Member | undefined, path: string, body: unknown): Promise<unknown> {
  return expectOk(await ask(member, "POST", path, body), path)
}

export const create = async (member: Member | undefined, path: string, body: unknown): Promise<string> =>
  idOf(await post(member, path, body))

const ask = (
  member: Member | undefined,
  method: "GET" | "POST" | "DELETE",
  path: string,
  body?: unknown,
): Promise<Answer> =>
  call(member?.socketPath ?? "", method, `/v1.40${path}`, { timeout_ms: 30_000, ...(body !== undefined && { body }) })

function expectOk({ status, error, body }: Answer, path: string): unknown {
  if (status >= 300 || status === 0) throw new Error(`${path}: ${status} ${error}`)
  return body
}
