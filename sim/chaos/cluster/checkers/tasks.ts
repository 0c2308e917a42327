import type { Instant, Millis } from "../../../../core/instant.ts"
import type { Node } from "../../../../core/model/node.ts"
import { isTerminal, stateRank, type Task } from "../../../../core/model/task.ts"
import type { Applied, AppliedTo } from "../../../../core/store/change.ts"
import { type SteadyTimes, updatedAt } from "../../../../core/store/steady-time.ts"
import type { ClusterStore } from "../../../../core/store/store.ts"
import { slotKey } from "../../../../core/store/tables.ts"

/** Whether the task is meant to run, now or soon. */
export const isWanted = (task: Task): boolean => stateRank(task.DesiredState) <= stateRank("running")

/** Whether the task is assigned to a node and has not ended. */
export const isAlive = (task: Task): boolean =>
  stateRank(task.Status.State) >= stateRank("assigned") && !isTerminal(task.Status.State)

/** Whether a change assigns a task to its node. */
export function isAssignment(change: Applied): change is AppliedTo<"tasks"> & { readonly after: Task } {
  if (change.table !== "tasks" || !change.after || !isAlive(change.after)) return false
  return change.before === undefined || stateRank(change.before.Status.State) < stateRank("assigned")
}

/**
 * Whether a task may stay on its node. A node is `unknown` for moments after a change of leader. A node whose engine is
 * unreachable keeps the tasks that have started, because the engine may come back.
 */
export const isKept = (store: ClusterStore, task: Task): boolean => {
  const node = store.get("nodes", task.NodeID ?? "")
  return node !== undefined && !isLostTo(node, task) && node.Spec.Availability !== "drain"
}

/**
 * Whether nobody waits for the task's end: its node is down, or its engine became unreachable before the task started.
 */
export const isLostTo = ({ Status }: Node, task: Task): boolean =>
  Status.State === "down" || (Status.State === "disconnected" && stateRank(task.Status.State) < stateRank("starting"))

/** When an object was written. Its wall-clock timestamp is of no use, because clocks are set. */
export interface Written {
  /** When the leader decided the write, in steady time. */
  readonly decided: Instant
  /** When the write was committed, in the simulation's time. */
  readonly committed: Instant
}

export const writtenAt = (object: SteadyTimes, committed: Instant): Written => ({
  decided: updatedAt(object),
  committed,
})

/**
 * How long the managers waited between two writes. Each measure alone can be too short: that of the commits if the first
 * was slow, and that of the decisions if a leader whose clock is behind took over.
 */
export const timeBetween = (first: Written, second: Written): Millis =>
  Math.max(second.decided - first.decided, second.committed - first.committed)

/** The tasks of a slot, for messages. */
export const describeSlot = (store: ClusterStore, task: Task): string =>
  store
    .find("tasks", "slot", slotKey(task))
    .map(
      ({ ID, SpecVersion, Status, DesiredState, NodeID }) =>
        `\n    ${ID} spec ${SpecVersion.Index} ${Status.State}, desired ${DesiredState}, on ${NodeID ?? "no node"}${Status.Err ? ` (${Status.Err})` : ""}`,
    )
    .join("")
