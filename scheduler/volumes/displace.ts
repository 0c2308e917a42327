import type { Cause, Incident } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import { stateRank, type Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { slotKey } from "../../core/store/tables.ts"
import { onNode } from "../causes.ts"
import type { CycleInput } from "../loop.ts"
import { mayRestart } from "../orchestrator/restart-policy.ts"
import type { DelayedStarts } from "../orchestrator/starts.ts"
import { isDesiredRunning, isOfIteration, newTask, slotOrNodeOf, stopTask } from "../tasks.ts"
import { acceptsNode, bindingOf, isKeptForMove, type LiveUser } from "./binding.ts"
import { isBeforeStop } from "./records.ts"

/** Replaces the tasks of a volume that may not go on where they are. The replacements wait at the gate. */
export function displaceTasks(turn: CycleInput, starts: DelayedStarts, record: VolumeRecord): void {
  if (!record.Fixed) return
  for (const user of bindingOf(turn.tx, record).bound) {
    for (const task of user.tasks) {
      const cause = task.NodeID !== undefined && isDesiredRunning(task) && causeToStop(turn, record, user, task)
      if (cause) replace(turn, starts, user.service, task, cause)
    }
  }
}

function causeToStop({ tx }: CycleInput, record: VolumeRecord, user: LiveUser, task: Task): Cause | undefined {
  const { ID, Home, Move, Stuck, LastMove } = record
  const node = tx.get("nodes", task.NodeID ?? "")
  const moved: Incident = { ...onNode("volume-moved", node), Detail: ID }
  // A label restarts no task: one that has never been at the home goes there when it is next replaced.
  if (task.NodeID !== Home) return user.user.AtHome ? moved : undefined
  if (Move !== undefined && !isBeforeStop(Move)) return moved
  // It was about to start when the backup was made.
  if (record.Unconfirmed && stateRank(task.Status.State) < stateRank("starting")) return moved
  // A start-first update or drain had begun before the volume was bound. Two tasks must not write to it.
  const successor = user.tasks.find((other) => other.Slot === task.Slot && !other.NodeID && isDesiredRunning(other))
  if (successor) return successor.Cause ?? moved
  if (node === undefined || node.Status.State === "down" || isKeptForMove(tx, task)) return undefined
  if (node.Spec.Availability === "drain") return onNode("node-drained", node)
  // The constraint enforcer has spared the task for a move that is over now.
  const wasSpared = Stuck !== undefined || LastMove?.EndedAt === tx.timestamp
  const isExcluded = node.Spec.Availability === "active" && !acceptsNode(user.service, node)
  return wasSpared && isExcluded ? onNode("constraint", node) : undefined
}

function replace(turn: CycleInput, starts: DelayedStarts, service: Service, task: Task, cause: Cause): void {
  const { tx, now } = turn
  stopTask(tx, task.ID, "shutdown", cause)
  // A move is no failure of the task, so its restart policy has no say.
  const isMove = typeof cause === "object" && cause.Type === "volume-moved"
  if (!isMove && !mayRestart(tx, task)) return
  const hasOther = tx.find("tasks", "slot", slotKey(task)).some((other) => isDesiredRunning(other))
  if (hasOther || !isOfIteration(task, service)) return
  starts.add(tx, now, newTask(turn, service, slotOrNodeOf(task), cause, "ready"), 0)
}
