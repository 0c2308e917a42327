// What causes and the history cost: 100,000 tasks are deployed, lose a tenth of their nodes, and are updated, once with the
// history and once without. See docs/performance.md.
//   npm run bench -- causes [--services 100] [--runs 3]

import { parseArgs } from "node:util"
import { complete } from "../core/files/work.ts"
import { defaultClusterSpec, defaultPool, defaultSubnetSize } from "../core/model/cluster.ts"
import { Random } from "../core/random.ts"
import { decodeChangeSet, encodeChangeSet } from "../core/store/change.ts"
import { secondFormat } from "../core/store/cluster-format.ts"
import type { ClusterStore } from "../core/store/store.ts"
import type { Transaction } from "../core/store/transaction.ts"
import { createService, updateService } from "../nodes/manager/controlapi/services.ts"
import { HistoryRecorder } from "../nodes/manager/history/recorder.ts"
import { ControlPlane } from "../scheduler/control-plane.ts"
import { nextStatus, report } from "../scheduler/plan/plan.ts"
import { ratio, type Samples, summary } from "./samples.ts"
import { now as start, storeOf } from "./scheduler/setting.ts"

const { values } = parseArgs({
  options: { services: { type: "string", default: "100" }, runs: { type: "string", default: "3" } },
})
const services = Number(values.services)
const replicas = 1_000

/** A leader's work without Raft, disk and network, which are the same on both sides and would only dilute the cost. */
class Leader {
  readonly store = storeOf(10 * services, [])
  readonly random = new Random("causes")
  readonly #plane = new ControlPlane({ random: this.random })
  readonly #history = new HistoryRecorder(this.store, "leader", 1)
  #now = start

  /** Writes, and runs cycles until the agents have nothing more to report. */
  settle(write: (tx: Transaction) => void): void {
    let due = this.#cycle(write)
    while (due.length > 0 || this.#plane.pending() || this.#plane.nextWake() !== undefined) {
      if (due.length === 0) this.#now = Math.max(this.#now, this.#plane.nextWake() ?? 0)
      const reports = due
      due = this.#cycle((tx) => {
        for (const id of reports) {
          const task = tx.get("tasks", id)
          const state = task && nextStatus(tx, task)
          if (task && state) report(tx, this.#now, task, state)
        }
      })
    }
  }

  #cycle(write: (tx: Transaction) => void): ReadonlyArray<string> {
    const { store } = this
    const tx = store.begin(this.#now)
    write(tx)
    complete(this.#plane.turn(this.#now, tx))
    complete(this.#history.write(tx))
    // Through JSON, as a follower gets it.
    const applied = store.apply(decodeChangeSet(encodeChangeSet(tx.changeSet())), store.index + 1)
    return applied.flatMap((one) => (one.table === "tasks" && one.after && nextStatus(store, one.after) ? one.id : []))
  }
}

function run(hasHistory: boolean): { readonly cpu_ms: number; readonly store: ClusterStore } {
  const leader = new Leader()
  const { store, random } = leader
  const context = (tx: Transaction) => ({
    tx,
    now: tx.wallTime,
    random,
    managers: { leader: "", reachable: new Set<string>() },
  })
  leader.settle((tx) =>
    tx.create("clusters", {
      ID: "cluster",
      Spec: defaultClusterSpec,
      DefaultAddrPool: defaultPool,
      SubnetSize: defaultSubnetSize,
      DataPathPort: 4_789,
      RootRotationInProgress: false,
      StoreFormat: hasHistory ? secondFormat.format : 1,
    }),
  )
  globalThis.gc?.()
  const before = process.cpuUsage()
  const TaskTemplate = (image: string) => ({ ContainerSpec: { Image: image } })
  const UpdateConfig = { Parallelism: 100 }
  leader.settle((tx) => {
    for (let i = 0; i < services; i++) {
      const Mode = { Replicated: { Replicas: replicas } }
      createService(context(tx), { Name: `service${i}`, TaskTemplate: TaskTemplate("web:1"), Mode, UpdateConfig })
    }
  })
  leader.settle((tx) => {
    const Status = { State: "down", Detail: "missed its heartbeats for 15 s" } as const
    for (const node of [...tx.all("nodes")].slice(0, services)) tx.update("nodes", { ...node, Status })
  })
  leader.settle((tx) => {
    for (const { ID, Version, Spec } of [...tx.all("services")]) {
      const spec = { ...Spec, TaskTemplate: TaskTemplate("web:2") }
      updateService(context(tx), { name: ID, version: Version.Index, spec, rollback: false })
    }
  })
  const { user, system } = process.cpuUsage(before)
  const running = [...store.all("tasks")].filter(
    (task) => task.SpecVersion.Index === 2 && task.Status.State === "running",
  )
  if (running.length !== services * replicas) throw new Error(`${running.length} updated tasks run`)
  if (store.count("history") > 0 !== hasHistory) throw new Error("the history was not switched")
  return { cpu_ms: (user + system) / 1_000, store }
}

/** The size of a snapshot without anything that explains. Tasks have their incidents even without a history. */
function bytesWithoutCauses(store: ClusterStore): number {
  const causes = new Set(["Cause", "StopCause", "Failure", "Deploy", "Detail"])
  const snapshot: unknown = JSON.parse(new TextDecoder().decode(store.encode().subarray(8)))
  return JSON.stringify(snapshot, (key, value: unknown) => (causes.has(key) ? undefined : value)).length
}

const cpu: Record<"with" | "without", Array<number>> = { with: [], without: [] }
const bytes = { with: 0, without: 0 }
for (let i = 0; i < Number(values.runs); i++) {
  for (const side of ["without", "with"] as const) {
    const { cpu_ms, store } = run(side === "with")
    cpu[side].push(cpu_ms / 1_000)
    bytes[side] ||= side === "with" ? store.encode().length : bytesWithoutCauses(store)
  }
}
const row = (what: string, without: Samples, more: Samples): void =>
  console.log(`| ${what} | ${summary(without)} | ${summary(more)} | ${ratio(more, without)} |`)
console.log(`| ${services * replicas} tasks | without | with | ratio |\n|---|---|---|---|`)
row("CPU in s", cpu.without, cpu.with)
row("snapshot in MB", [bytes.without / 1e6], [bytes.with / 1e6])
