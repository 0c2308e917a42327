import { setTimeout as pause } from "node:timers/promises"
import { LiveCluster } from "../../testbed/cluster.ts"
import { eventually } from "../../testbed/eventually.ts"
import { main } from "../../testbed/node-process.ts"
import { hostMemory_mb, readMemory, row } from "../daemons/measure.ts"
import { interrupted } from "../live/interrupted.ts"
import { median, summary } from "../samples.ts"
import { type Load, measureWrites, write } from "./writes.ts"

type Figures = ReadonlyMap<string, number>

/** What the handling of slow disks costs on fast ones: this build beside another, in turns. Engines are simulated. */
export async function compareBuilds(before: string, load: Load, rounds: number): Promise<void> {
  const samples = { before: [] as Array<Figures>, now: [] as Array<Figures> }
  for (let round = 0; round < rounds; round++) {
    samples.before.push(await measure(before, load))
    samples.now.push(await measure(main, load))
  }

  row("without a delay", "the other build", "this build")
  for (const what of samples.now[0]?.keys() ?? []) {
    const of = (all: ReadonlyArray<Figures>): string => summary(all.flatMap((figures) => figures.get(what) ?? []))
    row(what, of(samples.before), of(samples.now))
  }
}

async function measure(program: string, load: Load): Promise<Figures> {
  const cluster = await LiveCluster.start({ managers: 3, workers: 0, place: () => ({ engine: "sim:", program }) })
  try {
    return await Promise.race([figuresOf(cluster, load), interrupted()])
  } finally {
    await cluster.end()
  }
}

async function figuresOf(cluster: LiveCluster, load: Load): Promise<Figures> {
  const sockets = cluster.managers.map(({ socketPath }) => socketPath)
  // V8 gives the garbage of the start back after a while.
  await pause(load.span_ms)
  const memory_mb = median(cluster.managers.map(({ pid }) => hostMemory_mb([readMemory(pid)])))

  const span_ms = load.span_ms / 3
  const alone = await measureWrites(sockets, { span_ms, clients: 1 })
  const together = await measureWrites(sockets, { span_ms, clients: 32 })

  const leader = await cluster.leader()
  const other = cluster.managers.find((manager) => manager !== leader)
  const killed = performance.now()
  await leader?.end("SIGKILL")
  await eventually("a write succeeds again", () => write(other?.socketPath ?? ""))
  return new Map([
    ["memory of an idle manager, MB", memory_mb],
    ["writes a second, 1 client", alone.perSecond],
    ["writes a second, 32 clients", together.perSecond],
    ["from the leader's death to the next write, ms", performance.now() - killed],
  ])
}
