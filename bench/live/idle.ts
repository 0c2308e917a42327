// npm run bench -- idle [--containers 20] [--rounds 3] [--seconds 60] [--workers 0]
// The CPU time and memory of hosts on which nothing happens, in Drydock and in Docker's swarm at the same time. Each host runs
// the same containers on an overlay network, with a published port. Every process of a host counts, except the
// containers: dockerd, containerd, its shims, and for Drydock the daemon, the name server and all that they start.
import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { post } from "../../testbed/cluster.ts"
import { eventually, hang_ms } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { tasksOf } from "../../testbed/views.ts"
import { hostMemory_mb, type Memory, readMemory, sum } from "../daemons/measure.ts"
import { median, ratio, repeat, summary } from "../samples.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

const { containers, rounds, seconds, workers } = readOptions(process.argv.slice(2), {
  containers: 20,
  rounds: 3,
  seconds: 60,
  workers: 0,
})

/** Until both have finished what follows the start of containers. V8 and Go collect its garbage within two minutes. */
const settle_ms = 130_000
const tick_ms = 10

async function deploy({ cluster }: Fleet): Promise<void> {
  const [manager] = cluster.managers
  if (manager === undefined) throw new Error("no manager")
  const Replicas = containers * cluster.nodes.length
  await post(manager, "/networks/create", { Name: "front", Driver: "overlay" })
  await post(manager, "/services/create", {
    Name: "idle",
    TaskTemplate: {
      ContainerSpec: { Image: "busybox:latest", Args: ["sleep", "1d"] },
      Networks: [{ Target: "front" }],
    },
    Mode: { Replicated: { Replicas } },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
  })
  const allRun = async () =>
    tasksOf(await manager.get("/tasks")).filter(({ Status }) => Status.State === "running").length === Replicas
  await eventually("all tasks run", allRun, { every_ms: 1_000, timeout_ms: 3 * hang_ms })
}

type ByProgram = ReadonlyMap<string, number>

interface Usage {
  readonly name: string
  /** Its own threads', and that of the children that it has waited for. */
  readonly cpu_ms: number
  readonly memory: Memory
}

function usage(pid: string): Usage | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8")
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ")
    const children_ms = (Number(fields[13]) + Number(fields[14])) * tick_ms
    const threads_ns = readdirSync(`/proc/${pid}/task`).map((thread) =>
      Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10),
    )
    const command = readFileSync(`/proc/${pid}/cmdline`, "utf8")
    const ours = command.includes("names/main.js")
      ? "name server"
      : command.includes("\0daemon\0")
        ? "daemon"
        : undefined
    const name = ours ?? stat.slice(stat.indexOf("(") + 1, stat.lastIndexOf(")"))
    return { name, memory: readMemory(pid), cpu_ms: children_ms + sum(threads_ns) / 1e6 }
  } catch {
    // It has just exited.
    return undefined
  }
}

/** Of all processes in a host's network namespace, by process ID. */
function sample(namespace: string): ReadonlyMap<string, Usage | undefined> {
  const pids = execFileSync("ip", ["netns", "pids", namespace], { encoding: "utf8" }).match(/\d+/g) ?? []
  return new Map(pids.map((pid) => [pid, usage(pid)]))
}

/** Milliseconds of CPU time in each second since a sample, by program. */
function since(before: ReturnType<typeof sample>, namespace: string): ReadonlyMap<string, number> {
  const used = new Map<string, number>()
  for (const [pid, now] of sample(namespace))
    if (now) used.set(now.name, (used.get(now.name) ?? 0) + (now.cpu_ms - (before.get(pid)?.cpu_ms ?? 0)) / seconds)
  return used
}

/** The data of each program in MB, and the code of all. */
function memory(namespace: string): ByProgram {
  const used = new Map<string, number>()
  const processes = [...sample(namespace).values()].filter((one) => one !== undefined)
  for (const one of processes) used.set(one.name, (used.get(one.name) ?? 0) + one.memory.data_mb)
  return used.set("code", hostMemory_mb(processes.map((one) => one.memory)) - sum([...used.values()]))
}

const units = { cpu: "ms of CPU time in a second", memory: "MB of memory (PSS, as on a host of its own)" }

type Round = Readonly<Record<keyof typeof units, ByProgram>>

const measureHost = (namespace: string): Promise<ReadonlyArray<Round>> =>
  repeat(rounds, async () => {
    const before = sample(namespace)
    await pause(seconds * 1_000)
    return { cpu: since(before, namespace), memory: memory(namespace) }
  })

const totals = (samples: ReadonlyArray<ByProgram>): ReadonlyArray<number> =>
  samples.map((used) => sum([...used.values()]))

function describe(samples: ReadonlyArray<ByProgram>): string {
  const programs = [...new Set(samples.flatMap((used) => [...used.keys()]))]
  const parts = programs.map((name) => `${name} ${median(samples.map((used) => used.get(name) ?? 0)).toFixed(2)}`)
  return `${summary(totals(samples))}: ${parts.join(", ")}`
}

async function measure(fleets: ReadonlyArray<Fleet>): Promise<void> {
  await Promise.all(fleets.map(deploy))
  await pause(settle_ms)
  const measured = await Promise.all(
    fleets.map(({ engines }) => Promise.all(engines.map(({ namespace }) => measureHost(namespace)))),
  )

  for (const figure of ["cpu", "memory"] as const) {
    console.log(`${units[figure]}, with ${containers} idle containers on each host`)
    for (const [index, { name }] of fleets[0]?.cluster.nodes.entries() ?? []) {
      const [swarm = [], drydock = []] = measured.map((hosts) => hosts[index]?.map((round) => round[figure]))
      console.log(`${name}: ${ratio(totals(drydock), totals(swarm))} times Docker's swarm`)
      console.log(`  Swarm    ${describe(swarm)}\n  Drydock  ${describe(drydock)}`)
    }
  }
}

const fleets: Array<Fleet> = []
try {
  for (const as of ["swarm", "drydock"] as const)
    fleets.push(await startFleet({ links: "fast", managers: 1, workers, as }))
  await Promise.race([measure(fleets), interrupted()])
} finally {
  await Promise.all(fleets.map((fleet) => fleet.end()))
}
process.exit()
