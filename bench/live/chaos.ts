// Real daemons under faults: npm run chaos -- live --minutes 2. test/README.md explains the options and the checks.

import { appendFileSync } from "node:fs"
import { join } from "node:path"
import { type Disk, diskFaults } from "../../testbed/chaos/faults/disks.ts"
import type { Fault } from "../../testbed/chaos/faults/fault.ts"
import { deposeEachLeader } from "../../testbed/chaos/faults/leaders.ts"
import { linkFaults } from "../../testbed/chaos/faults/links.ts"
import { clockFaults, processFaults } from "../../testbed/chaos/faults/processes.ts"
import { roleChange } from "../../testbed/chaos/faults/roles.ts"
import { play } from "../../testbed/chaos/play.ts"
import { atExit } from "../../testbed/clean-up.ts"
import { type HostPlace, LiveCluster, nodeName } from "../../testbed/cluster.ts"
import { type Dockerd, startDockerd } from "../../testbed/dockerd.ts"
import { missingFakeClock } from "../../testbed/fake-clock.ts"
import { Lan } from "../../testbed/lan.ts"
import type { NodeProcess } from "../../testbed/node-process.ts"
import { HostWithSetups, setupsNamed } from "../../testbed/setups/apply.ts"
import { missingSlowDisk, SlowDisk } from "../../testbed/slow-disk.ts"
import { WriteCache } from "../../testbed/write-cache.ts"
import { plantInCopy } from "../planted/daemon-bugs.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

const options = readOptions(process.argv.slice(2), {
  minutes: 2,
  seed: String(Date.now() % 1_000_000),
  managers: 3,
  workers: 2,
  writers: 4,
  clients: 18,
  rate: 1_000,
  engine: "sim:",
  setups: "",
  off: 100,
  faults: "",
  plant: "",
})

/** Snapshots are frequent, and a manager that was away for a moment needs one. */
const Spec = { Raft: { SnapshotInterval: 200, LogEntriesForSlowFollowers: 20 } }

const lan = process.getuid?.() === 0 ? new Lan() : undefined
const noClocks = missingFakeClock()
const noDisks = missingSlowDisk()
const hosts: Array<HostWithSetups> = []
const disks = new Map<string, Disk>()
const lastActions: Array<() => void> = []
let dockerd: Dockerd | undefined
let cluster: LiveCluster | undefined
/** After an interruption the faults go on for a moment, and would report the stopped daemons as findings. */
let hasVerdict = false

/** Prints the time as the histories have it. The file also gets the wall clock, as in the daemons' logs. */
function log(text: string): void {
  if (hasVerdict) return
  const line = `${(performance.now() / 1_000).toFixed(1).padStart(7)}  ${text}`
  console.log(line)
  if (cluster) appendFileSync(join(cluster.folder, "log"), `${new Date().toISOString()} ${line}\n`)
}

function diskOf({ name }: Pick<NodeProcess, "name">): Disk {
  const disk = disks.get(name) ?? { flushes: new SlowDisk(), cache: new WriteCache() }
  disks.set(name, disk)
  return disk
}

function chooseFaults(): ReadonlyArray<Fault> {
  if (!lan) log("links cannot be cut: that needs root")
  if (noClocks) log(`clocks cannot be set: ${noClocks}`)
  if (noDisks) log(`disks cannot fail: ${noDisks}`)
  const possible = [
    ...processFaults,
    ...(lan ? linkFaults(lan) : []),
    ...(noClocks ? [] : clockFaults),
    ...(noDisks ? [] : diskFaults(diskOf)),
  ]
  if (options.managers >= 3) possible.push(roleChange, deposeEachLeader(possible.filter(({ deposes }) => deposes)))
  const chosen = possible.filter(({ name }) => new RegExp(options.faults).test(name))
  if (chosen.length === 0) throw new Error(`--faults matches none of: ${possible.map(({ name }) => name).join(", ")}`)
  return chosen
}

async function run(): Promise<boolean> {
  const { seed, managers, workers, minutes } = options
  log(`seed ${seed}: ${managers} managers, ${workers} workers, ${minutes} minutes, engine ${options.engine}`)
  if (!["sim:", "sim", "docker"].includes(options.engine)) throw new Error("--engine takes sim: or docker")
  if (managers < 1 || options.rate < 1) throw new Error("--managers and --rate must be at least 1")
  const faults = chooseFaults()
  const setups = setupsNamed(options.setups)
  const program = options.plant && plantInCopy(options.plant)
  if (options.engine === "docker") dockerd = await startDockerd()

  const machines = Array.from({ length: managers + workers }, () => lan?.add())
  for (const [index, machine] of machines.entries())
    if (machine) hosts.push(new HostWithSetups(nodeName(index, managers), machine, setups))
  for (const host of hosts) await host.boot().then(() => host.prepare())

  const place = (index: number): HostPlace => {
    const disk = noDisks ? undefined : diskOf({ name: nodeName(index, managers) })
    return {
      engine: dockerd ? `unix://${dockerd.socketPath}` : "sim:",
      flags: hosts[index]?.daemonFlags ?? [],
      fakeClock: noClocks === undefined,
      ...(index === 0 && { membership: { Spec } }),
      ...(machines[index] && { machine: machines[index] }),
      ...(disk && { wrapper: disk.flushes.wrapper, env: disk.cache.environment }),
      ...(program && { program }),
    }
  }
  cluster = await LiveCluster.start({ managers, workers, place })
  for (const { formed } of setups) await formed?.(cluster)
  for (const host of hosts) host.begin()
  const beforeEnd = (action: () => void) => void lastActions.push(action)
  return await Promise.race([play({ ...options, cluster, faults, log, beforeEnd }), interrupted()])
}

async function end(isWell: boolean): Promise<void> {
  for (const action of lastActions) action()
  for (const host of hosts) await host.end().catch((error) => log(String(error)))
  if (!isWell && cluster) log(`the history, logs and data are left in ${cluster.folder}`)
  const given = process.argv.slice(2).map((word) => (/^[\w.:,=-]+$/.test(word) ? word : `'${word}'`))
  const args = given.includes("--seed") ? given : ["--seed", options.seed, ...given]
  log(isWell ? "all is well" : `FAILED: npm run chaos -- live ${args.join(" ")}`)
  hasVerdict = true

  await cluster?.end({ keep: !isWell })
  await dockerd?.stop()
  lan?.remove()
}

atExit(() => {
  for (const { flushes, cache } of disks.values()) {
    flushes.remove()
    cache.remove()
  }
})

const isWell = await run().catch((error) => {
  log(`broken off: ${error instanceof Error ? error.stack : error}`)
  return false
})
await end(isWell)
// Whatever else goes on after an interruption ends here.
process.exit(isWell ? 0 : 1)
