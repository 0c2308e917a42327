// Three managers beside three servers of Nomad and of etcd, if those are on the PATH, and of another build:
// npm run bench -- peers [--warm 4000 --count 240 --before OTHER/dist/cli/main.js]. See docs/internals/performance.md.
import { setTimeout as pause } from "node:timers/promises"
import { eventually, hang_ms } from "../testbed/eventually.ts"
import { concurrently, cpuDuring, row, sum } from "./daemons/measure.ts"
import { exitWhenInterrupted } from "./live/interrupted.ts"
import { readOptions } from "./live/options.ts"
import { clients_max, drydock, etcd, isInstalled, nomad, type Server, type System } from "./peers/systems.ts"

const options = readOptions(process.argv.slice(2), { warm: 4_000, count: 240, before: "" })

/** The requests of each figure are sent in this many turns, because the machine's speed varies within seconds. */
const turns = 8

/** How often a write is tried while there is no leader. */
const attempt_ms = 20

type Operation = "write" | "read" | "update"

const leaderOf = (system: System): Promise<Server> => eventually(`${system.name} has a leader`, system.leader)

/** What one request costs: its share of the elapsed time, and the CPU time of all three servers. */
interface Cost {
  readonly elapsed_ms: number
  readonly cpu_ms: number
}

/** Sends the leader `count` requests. Their cost is NaN if the system has no such request. */
async function load(system: System, operation: Operation, clients: number, count: number): Promise<Cost> {
  const act = (await leaderOf(system))[operation]
  if (act === undefined) return { elapsed_ms: Number.NaN, cpu_ms: Number.NaN }
  const pids = system.servers.map(({ pid }) => pid)
  const started = performance.now()
  const cpu_ms = await cpuDuring(pids, () => concurrently(clients, count, (_, client) => act(client)))
  return { elapsed_ms: (performance.now() - started) / count, cpu_ms: cpu_ms / count }
}

/** The mean cost on each system. */
async function inTurns(operation: Operation, clients: number, count: number): Promise<ReadonlyArray<Cost>> {
  const samples = systems.map((): Array<Cost> => [])
  for (let turn = 0; turn < turns; turn++) {
    for (const [at, system] of systems.entries())
      samples[at]?.push(await load(system, operation, clients, Math.ceil(count / turns)))
  }
  return samples.map((costs) => ({
    elapsed_ms: sum(costs.map(({ elapsed_ms }) => elapsed_ms)) / turns,
    cpu_ms: sum(costs.map(({ cpu_ms }) => cpu_ms)) / turns,
  }))
}

const rates = (costs: ReadonlyArray<Cost>): ReadonlyArray<number> => costs.map(({ elapsed_ms }) => 1_000 / elapsed_ms)

/**
 * Kills the leader, and returns the milliseconds until another server acknowledges a write. An attempt does not wait
 * for the one before it, which may be stuck with the dead leader until a timeout.
 */
async function failover(system: System): Promise<number> {
  const leader = await leaderOf(system)
  const others = system.servers.filter((server) => server !== leader)
  const killed = performance.now()
  leader.kill()
  let took_ms: number | undefined
  const written = (): void => {
    took_ms ??= performance.now() - killed
  }
  for (let attempt = 0; took_ms === undefined; attempt++) {
    if (performance.now() - killed > hang_ms) throw new Error(`${system.name} elects no leader`)
    others[attempt % others.length]?.write().then(written, () => {})
    await pause(attempt_ms)
  }
  return took_ms
}

/** Prints a row with each system's figure, and the ratios of the first system to the others. */
function compare(what: string, [ours = Number.NaN, ...theirs]: ReadonlyArray<number>): void {
  const figures = [ours, ...theirs, ...theirs.map((figure) => ours / figure)]
  row(what, ...figures.map((figure) => (Number.isNaN(figure) ? "" : figure)))
}

exitWhenInterrupted()
const systems = [await drydock("Drydock")]
if (options.before !== "") systems.push(await drydock("the other build", options.before))
for (const [program, start] of Object.entries({ nomad, etcd })) {
  if (isInstalled(program)) systems.push(await start())
  else console.error(`${program} is not on the PATH, so it is left out.`)
}

const names = systems.map(({ name }) => name)
row("", ...names, ...names.slice(1).map((name) => `ratio to ${name}`))
const loads = [
  { clients: 1, who: "1 client", count: options.count },
  { clients: clients_max, who: `${clients_max} clients`, count: 5 * options.count },
]
for (const { clients, who, count } of loads)
  compare(`writes/s, cold, ${who}`, rates(await inTurns("write", clients, count)))

for (const system of systems) {
  await load(system, "update", clients_max, options.warm / 4)
  await load(system, "read", clients_max, options.warm)
  await load(system, "write", clients_max, options.warm)
}
for (const { clients, who, count } of loads) {
  const writes = await inTurns("write", clients, count)
  const cpu = writes.map(({ cpu_ms }) => cpu_ms)
  compare(`writes/s, ${who}`, rates(writes))
  compare(`ms of CPU time per write, ${who}`, cpu)
  compare(`reads/s, ${who}`, rates(await inTurns("read", clients, count)))
  compare(`updates of a service/s, ${who}`, rates(await inTurns("update", clients, count / 2)))
}

const gaps: Array<number> = []
for (const system of systems) gaps.push(await failover(system))
compare("leader killed: ms without a write", gaps)
// Writes that are stuck would keep the process alive. The servers are killed at its exit.
process.exit()
