import { modeOf } from "../../core/model/defaults.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { onNode } from "../causes.ts"
import { isDesiredRunning, mayBeAlive, stopTask } from "../tasks.ts"
import { mayGetTask } from "./nodes.ts"
import { isTaskDirty } from "./update/dirty.ts"
import { isUnderWay } from "./update/status.ts"

/**
 * Keeps the tasks that a node still runs when it is back after being down, unless their replacements have found another
 * node meanwhile. Docker's swarm would stop them and start the replacements on the same node. This is the only case in
 * which a desired state goes back. It is safe because the node has not begun to stop them.
 */
export function adoptTasks(tx: Transaction, nodeId: string, running: ReadonlyArray<string>): void {
  for (const taskId of running) {
    const task = tx.get("tasks", taskId)
    if (task?.NodeID !== nodeId || !isStillWanted(tx, task)) continue
    const others = tx.find("tasks", "slot", slotKey(task)).filter(({ ID }) => ID !== taskId)
    if (others.some(hasTakenOver)) continue
    const cause = onNode("node-returned", tx.get("nodes", nodeId))
    for (const other of others) if (isDesiredRunning(other)) stopTask(tx, other.ID, "remove", cause)
    const { StopCause: _, LastResort: _lastResort, CutOff: _cutOff, ...kept } = task
    tx.update("tasks", { ...kept, DesiredState: "running" })
  }
}

/** Whether the task was stopped only because its node was lost. */
function isStillWanted(reader: Reader, task: Task): boolean {
  const service = reader.get("services", task.ServiceID)
  const { State } = task.Status
  if (!service || task.DesiredState !== "shutdown" || (State !== "running" && State !== "starting")) return false
  // During an update, only a task that was stopped for its lost node is adopted: the update may have stopped any other.
  const wasLost = typeof task.StopCause === "object" && task.StopCause.Type === "node-down" && State === "running"
  const mode = modeOf(service.Spec)
  return (
    (mode === "replicated" || mode === "global") &&
    (wasLost || !isUnderWay(service)) &&
    !isTaskDirty(reader, service, task) &&
    mayGetTask(service, reader.get("nodes", task.NodeID ?? ""))
  )
}

/** Whether another task of the slot has a node, and is meant to run there or may do so. */
const hasTakenOver = (other: Task): boolean =>
  other.NodeID !== undefined && (isDesiredRunning(other) || mayBeAlive(other))
