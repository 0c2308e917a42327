import type { Service } from "../../core/model/service.ts"
import { isTerminal, specId, stateRank, type Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { each, scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, isOfIteration, willNeverRun } from "../tasks.ts"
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
    // Most slots have only one task, which is meant to run, so they are skipped.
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
      else if (change.before) {
        specs.add(specId(change.before.ServiceID, change.before.SpecVersion))
        this.#noteSlot(change.before, slots)
      }
    } else if (change.table === "services" && change.before) {
      const { ID, SpecVersion } = change.before
      if (change.after?.SpecVersion.Index !== SpecVersion.Index) specs.add(specId(ID, SpecVersion))
      if (change.before.Hold?.Serving) specs.add(specId(ID, change.before.Hold.Serving))
    }
  }

  #noteTask(tx: Transaction, task: Task, isNew: boolean, slots: Map<string, Task>, specs: Set<string>): void {
    if (task.DesiredState === "remove" && isDead(task)) reap(tx, task, specs)
    else if (isNew) this.#overfullSlots.add(slotKey(task))
    this.#noteSlot(task, slots)
  }

  /**
   * Queues a task's slot for trimming if it may be overfull. Deleted tasks count too, so that a slot without tasks is
   * forgotten.
   */
  #noteSlot(task: Task, slots: Map<string, Task>): void {
    if (this.#overfullSlots.size === 0) return
    const key = slotKey(task)
    if (this.#overfullSlots.has(key)) slots.set(key, task)
  }

  /** Deletes a slot's oldest finished tasks. A slot with several live tasks is checked again as they finish. */
  #trim(tx: Transaction, key: string, { ServiceID }: Task, specs: Set<string>): void {
    const tasks = tx.find("tasks", "slot", key)
    const stopping = tasks.filter((task) => !isDesiredRunning(task) && isAlive(task)).length
    const service = tx.get("services", ServiceID)
    const history = pastTasks(tasks, service)
    const kept = tasks.length - history.length
    const excess = tasks.length - historyLimitOf(tx, service, Math.max(stopping, kept - 1))
    if (excess > 0) for (const task of history.toSorted(byAge).slice(0, excess)) reap(tx, task, specs)
    if (kept <= 1 && stopping === 0) this.#overfullSlots.delete(key)
  }
}

const byAge = (a: Task, b: Task): number => createdAt(a) - createdAt(b)

/** The tasks of a slot that are only history, and may be deleted. */
function pastTasks(tasks: ReadonlyArray<Task>, service: Service | undefined): ReadonlyArray<Task> {
  const ended = tasks.filter((task) => !isAlive(task))
  if (!service?.JobStatus) return ended.filter((task) => !isDesiredRunning(task))
  // A job's tasks are the only record of its current run. Without its completion or its last attempt, a slot would run again.
  const current = tasks.filter((task) => isOfIteration(task, service))
  const last = current.toSorted(byAge).at(-1)
  const isResult = (task: Task): boolean => task === last || task.Status.State === "complete" || isDesiredRunning(task)
  return ended.filter((task) => !isOfIteration(task, service) || !isResult(task))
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
 * keeps enough to count the attempts, plus the `unfinished` tasks that are stopping or being replaced.
 */
function historyLimitOf(tx: Transaction, service: Service | undefined, unfinished: number): number {
  if (!service) return Number.POSITIVE_INFINITY
  const maxAttempts = service.Spec.TaskTemplate.RestartPolicy?.MaxAttempts ?? 0
  const attempts = maxAttempts > 0 ? maxAttempts + 1 + unfinished : 0
  // A job keeps earlier runs too, so the cluster's history limit applies to it if that is higher.
  if (attempts > 0 && !service.JobStatus) return attempts
  const [cluster] = tx.all("clusters")
  const limit = cluster?.Spec.Orchestration.TaskHistoryRetentionLimit ?? defaultHistoryLimit
  return limit < 0 ? Number.POSITIVE_INFINITY : Math.max(limit, attempts)
}

function dropSpec(tx: Transaction, id: string): void {
  const record = tx.get("specs", id)
  if (!record) return
  const service = tx.get("services", record.ServiceID)
  if (service?.SpecVersion.Index === record.SpecVersion.Index) return
  if (service?.Hold?.Serving?.Index === record.SpecVersion.Index) return
  if (tx.find("tasks", "spec", id).length === 0) tx.delete("specs", id)
}
