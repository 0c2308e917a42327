import { each, scan, type Work } from "../../core/files/work.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { isTerminal, specId, stateRank, type Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, willNeverRun } from "../tasks.ts"
import { tasksBySlot } from "./slots.ts"

const defaultHistoryLimit = 5

/**
 * Deletes dead tasks that were to be removed, tasks beyond a slot's history limit, and specs that no task or service
 * refers to. Source: swarmkit manager/orchestrator/taskreaper.
 */
export class Reaper implements ControlLoop {
  readonly name = "reap"
  /** Slots that got a task and may exceed the history limit. They are checked when one of their tasks changes. */
  readonly #overfullSlots = new Set<string>()

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const slots = new Map<string, Task>()
    const specs = new Set<string>()
    if (first) yield* this.#scanAll(tx, slots, specs)
    yield* scan(changes, (change) => this.#note(tx, change, slots, specs))
    yield* scan(slots, ([key, task]) => this.#trim(tx, key, task, specs))
    yield* scan(specs, (id) => dropSpec(tx, id))
  }

  *#scanAll(tx: Transaction, slots: Map<string, Task>, specs: Set<string>): Work<void> {
    // Nearly every slot has one task that is to run, and so nothing to reap.
    const crowded = new Set<Task>()
    for (const { ID } of tx.all("services")) {
      yield* scan(yield* tasksBySlot(tx, ID), (tasks) => {
        if (tasks.length > 1) for (const task of tasks) crowded.add(task)
      })
      yield
    }
    const tasks: Array<Task> = []
    yield* scan(tx.all("tasks"), (task) => (crowded.has(task) || !isDesiredRunning(task)) && tasks.push(task))
    yield* each(tasks, (task) => this.#noteTask(tx, task, true, slots, specs))
    yield* each(tx.all("specs"), (record) => specs.add(record.ID))
  }

  #note(tx: Transaction, change: Applied, slots: Map<string, Task>, specs: Set<string>): void {
    if (change.table === "tasks") {
      const task = tx.get("tasks", change.id)
      if (task) this.#noteTask(tx, task, change.before === undefined, slots, specs)
      else if (change.before) specs.add(specId(change.before.ServiceID, change.before.SpecVersion))
    } else if (change.table === "services" && change.before) {
      const { ID, SpecVersion } = change.before
      if (change.after?.SpecVersion.Index !== SpecVersion.Index) specs.add(specId(ID, SpecVersion))
      if (change.before.Hold?.Serving) specs.add(specId(ID, change.before.Hold.Serving))
    }
  }

  #noteTask(tx: Transaction, task: Task, isNew: boolean, slots: Map<string, Task>, specs: Set<string>): void {
    if (task.DesiredState === "remove" && isDead(task)) {
      reap(tx, task, specs)
      return
    }
    const key = slotKey(task)
    if (isNew) this.#overfullSlots.add(key)
    if (this.#overfullSlots.has(key)) slots.set(key, task)
  }

  /** Deletes a slot's oldest finished tasks. A slot with several live tasks is checked again as they finish. */
  #trim(tx: Transaction, key: string, { ServiceID }: Task, specs: Set<string>): void {
    const tasks = tx.find("tasks", "slot", key)
    const stopping = tasks.filter((task) => !isDesiredRunning(task) && isAlive(task)).length
    const kept = tasks.filter((task) => isDesiredRunning(task) || isAlive(task)).length
    let excess = tasks.length - historyLimitOf(tx, ServiceID, Math.max(stopping, kept - 1))
    for (const task of excess > 0 ? tasks.toSorted((a, b) => createdAt(a) - createdAt(b)) : []) {
      if (!isDesiredRunning(task) && !isAlive(task) && excess-- > 0) reap(tx, task, specs)
    }
    if (kept <= 1 && stopping === 0) this.#overfullSlots.delete(key)
  }
}

/** Whether the task may still run. */
const isAlive = (task: Task): boolean => !isTerminal(task.Status.State) && !willNeverRun(task)

/** Whether the task has finished, or was never assigned to a node. */
const isDead = (task: Task): boolean =>
  isTerminal(task.Status.State) || stateRank(task.Status.State) < stateRank("assigned")

function reap(tx: Transaction, task: Task, specs: Set<string>): void {
  tx.delete("tasks", task.ID)
  specs.add(specId(task.ServiceID, task.SpecVersion))
}

/**
 * How many tasks a slot keeps, including finished ones; infinite if its history is not trimmed. With MaxAttempts, it
 * keeps enough to count the attempts. `unfinished`: tasks that are stopping or being replaced, which come on top.
 */
function historyLimitOf(tx: Transaction, serviceId: string, unfinished: number): number {
  const service = tx.get("services", serviceId)
  if (!service || isJobMode(modeOf(service.Spec))) return Number.POSITIVE_INFINITY
  const maxAttempts = service.Spec.TaskTemplate.RestartPolicy?.MaxAttempts ?? 0
  if (maxAttempts > 0) return maxAttempts + 1 + unfinished
  const [cluster] = tx.all("clusters")
  const limit = cluster?.Spec.Orchestration.TaskHistoryRetentionLimit ?? defaultHistoryLimit
  return limit < 0 ? Number.POSITIVE_INFINITY : limit
}

function dropSpec(tx: Transaction, id: string): void {
  const record = tx.get("specs", id)
  if (!record) return
  const service = tx.get("services", record.ServiceID)
  if (service?.SpecVersion.Index === record.SpecVersion.Index) return
  if (service?.Hold?.Serving?.Index === record.SpecVersion.Index) return
  if (tx.find("tasks", "spec", id).length === 0) tx.delete("specs", id)
}
