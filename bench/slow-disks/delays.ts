import { readFileSync } from "node:fs"
import { join } from "node:path"
import { LiveCluster, nodeName } from "../../testbed/cluster.ts"
import { startDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { Lan } from "../../testbed/lan.ts"
import { SlowDisk } from "../../testbed/slow-disk.ts"
import { row } from "../daemons/measure.ts"
import type { Host } from "../live/compare/subject.ts"
import { interrupted } from "../live/interrupted.ts"
import { type Load, measureWrites, write } from "./writes.ts"

const managers = 3

interface SlowHost extends Host {
  /** Delays the flushes of its engine, and those of its daemon. */
  readonly disk: SlowDisk
}

type Orchestrator = "swarm" | "drydock"

/** Prints a row for each delay, on the leader alone and on all managers. Each row has a new cluster. */
export async function compareDelays(delays_ms: ReadonlyArray<number>, load: Load, only: string): Promise<void> {
  const lan = new Lan({ links: "fast" })
  const disks = Array.from({ length: managers }, () => new SlowDisk())
  const hosts: Array<SlowHost> = []
  const compare = async (): Promise<void> => {
    for (const [at, disk] of disks.entries()) {
      const machine = lan.add()
      const dockerd = await startDockerd({ machine, hostname: nodeName(at, managers), wrapper: disk.wrapper })
      hosts.push({ machine, dockerd, disk })
    }
    row("flush, ms", "on", "", "writes a second", "failed writes", "longest write, s", "elections")
    for (const delay_ms of delays_ms)
      for (const on of delay_ms === 0 ? (["all"] as const) : (["the leader", "all"] as const))
        for (const name of ["swarm", "drydock"] as const)
          if (only === "" || only === name) row(delay_ms, on, name, ...(await measure(name, hosts, delay_ms, on, load)))
  }

  try {
    await Promise.race([compare(), interrupted()])
  } finally {
    for (const disk of disks) disk.delay(0)
    await running?.end()
    for (const { dockerd } of hosts) await dockerd.stop()
    for (const disk of disks) disk.remove()
    lan.remove()
  }
}

/** For the clean-up after an interruption. */
let running: LiveCluster | undefined

async function measure(
  name: Orchestrator,
  hosts: ReadonlyArray<SlowHost>,
  delay_ms: number,
  on: "the leader" | "all",
  load: Load,
): Promise<ReadonlyArray<number>> {
  const cluster = await LiveCluster.start({ managers, workers: 0, place: (at) => placeOf(name, hosts[at]) })
  running = cluster
  const sockets = cluster.managers.map(({ socketPath }) => socketPath)
  for (const socket of sockets) await eventually("each manager takes writes", () => write(socket))
  const leader = await cluster.leader()
  const logs =
    name === "swarm"
      ? hosts.map(({ dockerd }) => join(dockerd.folder, "log"))
      : cluster.managers.map(({ logFile }) => logFile)
  const offsets = logs.map((log) => readFileSync(log).length)

  for (const { machine, disk } of hosts) if (on === "all" || machine === leader?.machine) disk.delay(delay_ms)
  const { perSecond, failed, longest_ms } = await measureWrites(sockets, load)
  const logged = logs.map((log, at) => readFileSync(log).toString("utf8", offsets[at])).join("\n")
  for (const { disk } of hosts) disk.delay(0)

  for (const node of cluster.nodes) await node.call("POST", "/swarm/leave?force=true", { timeout_ms: 60_000 })
  await cluster.end()
  running = undefined
  return [perSecond, failed, longest_ms / 1_000, electionsIn(logged)]
}

function placeOf(name: Orchestrator, host: SlowHost | undefined) {
  if (host === undefined) throw new Error("too few hosts")
  const { machine, dockerd, disk } = host
  const place = { engine: `unix://${dockerd.socketPath}`, machine }
  return name === "swarm" ? { ...place, swarm: dockerd.socketPath } : { ...place, wrapper: disk.wrapper }
}

/** The terms in which somebody stood for election. The first pattern is etcd's, in the log of dockerd. */
function electionsIn(log: string): number {
  const candidacies = log.matchAll(/became candidate at term (\d+)|without a leader term=(\d+) role=candidate/g)
  return new Set(Array.from(candidacies, ([, theirs, ours]) => theirs ?? ours)).size
}
