// npm run bench -- crash-loop [--seconds 120]
// What a real manager writes to its disk while one task exits again and again, with the default restart delay.
// The task runs on a worker with a simulated engine.
import { readFileSync } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { LiveCluster, post } from "../testbed/cluster.ts"
import type { NodeProcess } from "../testbed/node-process.ts"
import { row } from "./daemons/measure.ts"
import { interrupted } from "./live/interrupted.ts"
import { readOptions } from "./live/options.ts"

const { seconds } = readOptions(process.argv.slice(2), { seconds: 120 })

/** Until the service has as many finished tasks as are kept. */
const settle_ms = 30_000

/** Bytes passed to the kernel, sockets included, and bytes of the pages that this made dirty. */
function written({ pid }: NodeProcess): ReadonlyArray<number> {
  const counters = readFileSync(`/proc/${pid}/io`, "utf8")
  return [/^wchar: (\d+)/m, /^write_bytes: (\d+)/m].map((counter) => Number(counter.exec(counters)?.[1]))
}

async function measure(manager: NodeProcess): Promise<void> {
  const TaskTemplate = {
    ContainerSpec: { Image: "busybox", Command: ["sh", "-c", "sleep 0.3; exit 1"] },
    Placement: { Constraints: ["node.role==worker"] },
  }
  await post(manager, "/services/create", { Name: "crashing", TaskTemplate })
  await pause(settle_ms)
  const before = written(manager)
  await pause(seconds * 1_000)
  row("", "by the daemon", "to the disk")
  row(
    "GB written in a day",
    ...written(manager).map((bytes, i) => (((bytes - (before[i] ?? 0)) / seconds) * 86_400) / 1e9),
  )
}

const cluster = await LiveCluster.start({ managers: 1, workers: 1, place: () => ({ engine: "sim:" }) })
try {
  await Promise.race([...cluster.managers.map(measure), interrupted()])
} finally {
  await cluster.end()
}
process.exit()
