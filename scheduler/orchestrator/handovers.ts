import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { modeOf } from "../../core/model/defaults.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { Timers } from "../../core/timers.ts"
import { onNode } from "../causes.ts"
import { mayStartDuringDrain } from "../drains/replacements.ts"
import type { CycleInput } from "../loop.ts"
import { isDesiredRunning, newTask, slotOrNodeOf, stopTask } from "../tasks.ts"
import { isBoundTask } from "../volumes/binding.ts"
import { mayRestart } from "./restart-policy.ts"
import { isUnderWay } from "./update/status.ts"

/**
 * Keeps a start-first task running on its drained node until its replacement runs elsewhere, or until the deadline.
 * Swarm stops it at once, and so does Drydock if no other node suits the replacement.
 * The deadline is stored in the task, so a new leader continues where the old one stopped.
 *
 * All tasks of a node are replaced at the same time, as in any drain. The rolling update is not involved, so a drain
 * neither changes a service's update status nor waits for a paused update.
 */
export class Handovers {
  readonly #deadlines = new Timers()

  /** Starts, continues or ends the handover of a task. Returns whether the task is kept running for a handover. */
  keeps(turn: CycleInput, service: Service, task: Task, node: Node | undefined): boolean {
    const { tx } = turn
    if (task.DrainDeadline !== undefined && isBack(node)) {
      this.#cancel(tx, service, task, node)
      return false
    }
    const endsWait = (other: Task): boolean => hasTakenOver(tx, other) || !mayStartDuringDrain(tx, other, task.NodeID)
    if (!mayHandOver(tx, service, task, node) || othersIn(tx, task).some(endsWait)) {
      this.#deadlines.clear(task.ID)
      return false
    }
    const deadline = task.DrainDeadline ?? begin(turn, service, task, node)
    // The wait is capped, because the previous leader's clock may have been ahead of this one's.
    const left = Math.min(deadline - tx.steadyTime, limits.drainHandover_ms)
    if (this.#deadlines.at(task.ID) === undefined) this.#deadlines.set(task.ID, turn.now + Math.max(0, left))
    return true
  }

  /** The other task in this task's slot that is being handed over and waits for its replacement, if there is one. */
  waitingIn(reader: Reader, task: Task): Task | undefined {
    if (this.#deadlines.next() === undefined) return undefined
    return othersIn(reader, task).find((other) => other.DrainDeadline !== undefined)
  }

  /** The IDs of the tasks whose deadline has passed. */
  overdue(now: Instant): ReadonlyArray<string> {
    return this.#deadlines.due(now)
  }

  nextWake(): Instant | undefined {
    return this.#deadlines.next()
  }

  /**
   * Ends a handover because the drain was cancelled. A replacement that does not run yet is no longer needed, unless an
   * update waits for it.
   */
  #cancel(tx: Transaction, service: Service, task: Task, node: Node | undefined): void {
    const others = othersIn(tx, task)
    const cause = onNode("drain-cancelled", node)
    this.#deadlines.clear(task.ID)
    if (others.some((other) => hasTakenOver(tx, other))) {
      stopTask(tx, task.ID, "shutdown", onNode("node-drained", node))
      return
    }
    const { DrainDeadline: _, ...kept } = task
    tx.update("tasks", kept)
    if (isUnderWay(service) || task.Status.State !== "running") return
    for (const other of others) stopTask(tx, other.ID, "shutdown", cause)
  }
}

const isBack = (node: Node | undefined): boolean =>
  node !== undefined && node.Status.State !== "down" && node.Spec.Availability !== "drain"

function mayHandOver(reader: Reader, service: Service, task: Task, node: Node | undefined): boolean {
  if (node?.Spec.Availability !== "drain" || node.Status.State === "down") return false
  if (task.Status.State !== "running" || !policyOf(reader).drainsStartFirst) return false
  if (modeOf(service.Spec) !== "replicated" || service.Spec.UpdateConfig?.Order !== "start-first") return false
  if (task.Serves || isBoundTask(reader, task)) return false
  // A handover that has begun goes on even if `mayRestart` is now false, since its own replacement counts as an
  // attempt.
  return task.DrainDeadline !== undefined || mayRestart(reader, task)
}

const othersIn = (reader: Reader, task: Task): ReadonlyArray<Task> =>
  reader.find("tasks", "slot", slotKey(task)).filter((other) => other.ID !== task.ID && isDesiredRunning(other))

function hasTakenOver(reader: Reader, { Status, DrainDeadline, NodeID = "" }: Task): boolean {
  const node = reader.get("nodes", NodeID)
  return Status.State === "running" && DrainDeadline === undefined && node !== undefined && node.Status.State !== "down"
}

/** Creates the replacement, unless an update has already done so. Returns the deadline. */
function begin(turn: CycleInput, service: Service, task: Task, node: Node | undefined): Instant {
  const { tx } = turn
  const DrainDeadline = tx.steadyTime + limits.drainHandover_ms
  // An earlier handover in the slot ends here: this task may be its replacement, drained just as it started to run.
  for (const { ID, NodeID = "", DrainDeadline } of othersIn(tx, task))
    if (DrainDeadline !== undefined) stopTask(tx, ID, "shutdown", onNode("node-drained", tx.get("nodes", NodeID)))
  tx.update("tasks", { ...task, DrainDeadline })
  if (othersIn(tx, task).length === 0) newTask(turn, service, slotOrNodeOf(task), onNode("node-drained", node))
  return DrainDeadline
}
