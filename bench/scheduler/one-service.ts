import { complete } from "../../core/files/work.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { Random } from "../../core/random.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import { Scheduler } from "../../scheduler/placement/scheduler.ts"
import { summary } from "../samples.ts"
import { cpuTimes, now, serviceNumber, storeOf } from "./setting.ts"

const sizes: ReadonlyArray<readonly [nodes: number, tasks: number]> = [
  [1_000, 10_000],
  [10_000, 100_000],
  [100_000, 100_000],
]

const kinds: Readonly<Record<string, TaskSpec>> = {
  plain: {},
  "node.labels.zone==a": { Placement: { Constraints: ["node.labels.zone==a"] } },
  "0.01 CPU, 16 MiB": { Resources: { Reservations: { NanoCPUs: 1e7, MemoryBytes: 16 * 1024 ** 2 } } },
  "spread over zone": { Placement: { Preferences: [{ Spread: { SpreadDescriptor: "node.labels.zone" } }] } },
}

/** A scheduler that has seen the nodes and has the tasks before it, in a transaction of its own. */
function begin(store: ClusterStore) {
  const tx = store.begin(now)
  const scheduler = new Scheduler()
  complete(scheduler.observe({ now, tx, first: true, changes: [], random: new Random("bench") }))
  return { store, tx, scheduler }
}

/** Schedules the pending tasks of one service, with and without writing them to the store. */
export function placeOneService(): void {
  console.log("| nodes | tasks | kind | decide, ms | decide and write, ms |")
  for (const [nodes, tasks] of sizes) {
    // A manager has long been compiled when it meets its next ten thousand tasks; short runs are repeated until this
    // process is too.
    const runs = tasks > 10_000 ? 5 : 40
    for (const [kind, TaskTemplate] of Object.entries(kinds)) {
      const store = storeOf(nodes, [serviceNumber(0, TaskTemplate, tasks)])
      const decide = cpuTimes(
        runs,
        () => begin(store),
        ({ scheduler, tx }) => {
          if (complete(scheduler.decide({ tx, now })).placed.length !== tasks) throw new Error("not all were placed")
        },
      )
      const write = cpuTimes(
        runs,
        () => begin(storeOf(nodes, [serviceNumber(0, TaskTemplate, tasks)])),
        ({ store, tx, scheduler }) => {
          complete(scheduler.turn({ now, tx, first: false, changes: [], random: new Random("bench") }))
          if (store.apply(tx.changeSet(), 2).length !== tasks) throw new Error("not all were written")
        },
      )
      console.log(`| ${nodes} | ${tasks} | ${kind} | ${summary(decide)} | ${summary(write)} |`)
    }
  }
}
