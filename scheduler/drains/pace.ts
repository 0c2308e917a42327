/*
 * Keeps tasks running on a drained node while their service cannot spare them.
 *
 * 1. A serving replica stops only if `replicasToKeep` others go on serving, on any nodes. It also stops if no other
 *    replica can start while its node is drained (replacements.ts), because waiting would not help.
 * 2. Replicas that share a moving volume stop together, once no other replica is still starting.
 * 3. The wait ends after five minutes. All tasks of a node begin it at the same time, so a drain waits five minutes in
 *    all, and not for each task.
 * 4. The time during which the service's volumes are being copied does not count.
 *
 * The restart supervisor and the volume mover stop the tasks, and call `ask` first. This loop runs before both, and
 * tells them for which tasks to ask again. It stores the time in `Task.DrainWait`, so that a new leader continues the
 * wait.
 */

import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeMove } from "../../core/model/volume.ts"
import type { Applied } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { Timers } from "../../core/timers.ts"
import { each, scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning } from "../tasks.ts"
import { boundVolumes } from "../volumes/binding.ts"
import { serviceNamed } from "../volumes/users.ts"
import { isPaced, ReplicaCount, serves } from "./majority.ts"

/** Whether tasks may stop. They are "overdue" if they may only because their wait has ended. */
export type StopPermission = "free" | "waiting" | "overdue"

export class DrainPace implements ControlLoop {
  readonly name = "pace drains"
  /** The IDs of the waiting tasks, by service ID. */
  readonly #waiting = new Map<string, Set<string>>()
  /** The counts by service ID. Those of services with waiting tasks are kept from cycle to cycle. */
  readonly #counts = new Map<string, ReplicaCount>()
  /** How many writes of the present transaction the counts include. */
  readonly #counted = new WeakMap<Transaction, number>()
  readonly #deadlines = new Timers()
  #ready: Array<string> = []

  nextWake(): Instant | undefined {
    return this.#deadlines.next()
  }

  /** The IDs of the waiting tasks whose service can spare a replica since this cycle. */
  get ready(): ReadonlyArray<string> {
    return this.#ready
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx, now, first, changes } = turn
    this.#ready = []
    if (first) yield* scan(tx.all("tasks"), (task) => task.DrainWait && this.#add(task))
    for (const id of this.#counts.keys()) if (!this.#waiting.has(id)) this.#counts.delete(id)

    const changed = new Set(first ? this.#waiting.keys() : [])
    const toReview = new Set(changed)
    if (this.#waiting.size > 0) yield* scan(changes, (change) => this.#note(turn, change, changed, toReview))
    yield* each(this.#deadlines.due(now), (id) => expire(tx, id))
    for (const id of toReview) yield* this.#reviewAll(turn, id)
    this.#counted.set(tx, tx.steps.length)

    yield* each(changed, (id) => this.#findReady(tx, id))
  }

  /** Adds a service's waiting tasks to `ready`, on each node where it can spare one. */
  #findReady(tx: Transaction, serviceId: string): void {
    const service = this.#waiting.has(serviceId) ? tx.get("services", serviceId) : undefined
    if (service === undefined) return
    const byNode = new Map<string | undefined, boolean>()
    for (const taskId of this.#waiting.get(serviceId) ?? []) {
      const nodeId = tx.get("tasks", taskId)?.NodeID
      const isSpare = byNode.get(nodeId) ?? this.#countOf(tx, serviceId).canSpare(tx, service, 1, nodeId)
      byNode.set(nodeId, isSpare)
      if (isSpare) this.#ready.push(taskId)
    }
  }

  /** Decides whether these tasks of one node may stop together. If not, they begin to wait, and the caller leaves them running. */
  ask(turn: CycleInput, tasks: ReadonlyArray<Task>): StopPermission {
    const { tx } = turn
    let permission: StopPermission = "free"
    for (const id of new Set(tasks.map(({ ServiceID }) => ServiceID))) {
      const service = tx.get("services", id)
      const own = tasks.filter((task) => task.ServiceID === id && service && isPaced(tx, service, task))
      if (!service || own.length === 0) continue
      if (this.#countOf(tx, id).canSpare(tx, service, slotsLostWith(tx, own), own[0]?.NodeID)) continue

      const isOver = own.some(({ DrainWait }) => DrainWait?.Left_ms === 0)
      if (!isOver) permission = "waiting"
      else if (permission === "free") permission = "overdue"
      for (const task of isOver ? [] : own) if (!task.DrainWait) this.#begin(turn, task)
    }
    return permission
  }

  #begin({ tx, now }: CycleInput, task: Task): void {
    tx.update("tasks", { ...task, DrainWait: { Left_ms: limits.drainHandover_ms, Since: tx.steadyTime } })
    this.#add(task)
    this.#deadlines.set(task.ID, now + limits.drainHandover_ms)
  }

  #add({ ID, ServiceID }: Task): void {
    this.#waiting.set(ServiceID, (this.#waiting.get(ServiceID) ?? new Set()).add(ID))
  }

  #forget(serviceId: string, taskId: string): void {
    const waiting = this.#waiting.get(serviceId)
    waiting?.delete(taskId)
    if (waiting?.size === 0) this.#waiting.delete(serviceId)
    this.#deadlines.clear(taskId)
  }

  /** Notes the services that may have a replica to spare now, and those whose waits may have ended, paused or resumed. */
  #note({ tx }: CycleInput, change: Applied, changed: Set<string>, toReview: Set<string>): void {
    if (change.table === "services") changed.add(change.id)
    else if (change.table === "tasks") {
      const task = change.after ?? change.before
      if (!task || !this.#waiting.has(task.ServiceID)) return
      this.#counts.get(task.ServiceID)?.update(tx, task)
      changed.add(task.ServiceID)
      if (!change.after || !isDesiredRunning(task)) this.#forget(task.ServiceID, task.ID)
      else if (task.DrainWait && !change.before?.DrainWait) toReview.add(task.ServiceID)
    } else if (change.table === "volumes") {
      for (const { Service } of (change.after ?? change.before)?.Users ?? [])
        toReview.add(serviceNamed(tx, Service)?.ID ?? "")
    } else if (change.table === "nodes") {
      const { before, after } = change
      if (before?.Status.State === after?.Status.State && before?.Spec === after?.Spec) return
      this.#counts.clear()
      for (const id of this.#waiting.keys()) {
        changed.add(id)
        toReview.add(id)
      }
    }
  }

  *#reviewAll(turn: CycleInput, serviceId: string): Work<void> {
    const waiting = this.#waiting.get(serviceId)
    if (waiting === undefined) return
    const { tx } = turn
    const moves = movesOf(tx, tx.get("services", serviceId))
    yield* each([...waiting], (id) => {
      const task = tx.get("tasks", id)
      if (!task?.DrainWait || !isDesiredRunning(task)) return this.#forget(serviceId, id)
      if (hasToLeave(tx, task)) return this.#keepTime(turn, task, task.DrainWait, moves)
      const { DrainWait: _, ...staying } = task
      tx.update("tasks", staying)
      this.#forget(serviceId, id)
    })
  }

  /** Stops or starts the clock of a wait (rule 4), and sets its timer. */
  #keepTime({ tx, now }: CycleInput, task: Task, wait: Wait, moves: ReadonlyArray<VolumeMove>): void {
    if (wait.Left_ms === 0) return
    // The time that has passed is clamped, because the previous leader's clock may have been ahead of this one's.
    const passed = Math.max(0, tx.steadyTime - (wait.Since ?? tx.steadyTime))
    const Left_ms = Math.max(0, wait.Left_ms - passed)
    if (moves.some((move) => isCopying(move, task))) {
      if (wait.Since !== undefined) tx.update("tasks", { ...task, DrainWait: { Left_ms } })
      this.#deadlines.clear(task.ID)
      return
    }
    if (wait.Since === undefined) tx.update("tasks", { ...task, DrainWait: { Left_ms, Since: tx.steadyTime } })
    if (this.#deadlines.at(task.ID) === undefined) this.#deadlines.set(task.ID, now + Left_ms)
  }

  /** The count of a service, including what the other loops have written since this one's turn. */
  #countOf(tx: Transaction, serviceId: string): ReplicaCount {
    for (const { table, before, after } of tx.steps.slice(this.#counted.get(tx) ?? 0)) {
      const task = table === "tasks" ? (after ?? before) : undefined
      if (task) this.#counts.get(task.ServiceID)?.update(tx, task)
    }
    this.#counted.set(tx, tx.steps.length)
    const count = this.#counts.get(serviceId) ?? new ReplicaCount(tx, serviceId)
    this.#counts.set(serviceId, count)
    return count
  }
}

type Wait = NonNullable<Task["DrainWait"]>

function expire(tx: Transaction, taskId: string): void {
  const task = tx.get("tasks", taskId)
  if (task?.DrainWait) tx.update("tasks", { ...task, DrainWait: { Left_ms: 0 } })
}

/** How many slots would no longer serve without these tasks. */
function slotsLostWith(reader: Reader, tasks: ReadonlyArray<Task>): number {
  const ids = new Set(tasks.map(({ ID }) => ID))
  const isLost = (slot: string): boolean =>
    reader.find("tasks", "slot", slot).every((task) => ids.has(task.ID) || !serves(reader, task))
  return [...new Set(tasks.map(slotKey))].filter(isLost).length
}

const hasToLeave = (reader: Reader, task: Task): boolean =>
  reader.get("nodes", task.NodeID ?? "")?.Spec.Availability === "drain" ||
  boundVolumes(reader, task).some(({ Move }) => Move?.IsRebalance)

const movesOf = (reader: Reader, service: Service | undefined): ReadonlyArray<VolumeMove> =>
  reader.find("volumes", "service", service?.Spec.Name ?? "").flatMap(({ Move }) => Move ?? [])

/** Whether a move copies from the task's node, or keeps another replica down for its last pass. */
const isCopying = ({ State, From, HasConverged }: VolumeMove, { NodeID }: Task): boolean =>
  State === "finishing" || State === "installing" || (State === "copying" && !HasConverged && From === NodeID)
