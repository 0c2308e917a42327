import { minutes, seconds } from "../../../../core/instant.ts"
import { modeOf } from "../../../../core/model/defaults.ts"
import type { Task } from "../../../../core/model/task.ts"
import { policyOf } from "../../../../core/store/policy.ts"
import { specOf } from "../../../../core/store/reader.ts"
import type { ClusterStore } from "../../../../core/store/store.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import { constraintsOf, nodeMatches } from "../../../../scheduler/placement/constraint.ts"
import type { Checker, CommittedEntry } from "../observation.ts"
import { hasVolumes } from "../settle-volumes.ts"
import { describeSlot, isWanted, timeBetween, type Written, writtenAt } from "./tasks.ts"

/** The drain deadline that the manual states, less the possible difference between two leaders' clocks. */
const handover_ms = minutes(5) - seconds(1)

/**
 * Checks that a drain stops a running task of a start-first service only when another runs in its slot, or after five
 * minutes, or if the replacement's constraints allow no other node.
 */
export class DrainStartsFirst implements Checker {
  readonly name = "drain starts first"
  isTested = false
  /** When each node was drained, by node ID. */
  readonly #drainedAt = new Map<string, Written>()

  committed({ at, changes, after: store }: CommittedEntry): string | undefined {
    for (const { table, id, before, after } of changes)
      if (table === "nodes" && after?.Spec.Availability === "drain" && before?.Spec.Availability !== "drain")
        this.#drainedAt.set(id, writtenAt(after, at))
    for (const { table, before, after: task } of changes) {
      if (table !== "tasks" || !before || !task || !isWanted(before) || !isStoppedByDrain(task)) continue
      const drained = this.#drainedAt.get(task.NodeID ?? "")
      const waited = drained ? timeBetween(drained, writtenAt(task, at)) : Number.POSITIVE_INFINITY
      this.isTested ||= startsFirst(store, task)
      if (waited >= handover_ms || !startsFirst(store, task) || hasRunningSuccessor(store, task)) continue
      if (isIrreplaceable(store, task)) continue
      return `task ${task.ID} was stopped ${waited} ms after its node was drained, and nothing runs in its place${describeSlot(store, task)}`
    }
    return undefined
  }
}

const isStoppedByDrain = ({ Status, StopCause }: Task): boolean =>
  Status.State === "running" && typeof StopCause === "object" && StopCause.Type === "node-drained"

/**
 * Whether a drain must start the task's replacement first. That is not so if its restart policy may refuse to replace
 * it, or if it is bound to a volume.
 */
function startsFirst(store: ClusterStore, task: Task): boolean {
  const spec = store.get("services", task.ServiceID)?.Spec
  const { Condition = "any", MaxAttempts = 0 } = specOf(store, task)?.RestartPolicy ?? {}
  if (!spec || !policyOf(store).drainsStartFirst || Condition === "none" || MaxAttempts > 0 || hasVolumes(store, task))
    return false
  return modeOf(spec) === "replicated" && spec.UpdateConfig?.Order === "start-first"
}

const hasRunningSuccessor = (store: ClusterStore, task: Task): boolean =>
  store.find("tasks", "slot", slotKey(task)).some((other) => isWanted(other) && other.Status.State === "running")

/** Whether the task has a replacement whose constraints exclude every other node, whatever its state. */
function isIrreplaceable(store: ClusterStore, task: Task): boolean {
  const others = [...store.all("nodes")].filter(({ ID }) => ID !== task.NodeID)
  const hasNoNode = (next: Task): boolean =>
    !others.some((node) => nodeMatches(constraintsOf(specOf(store, next) ?? {}), node))
  return store.find("tasks", "slot", slotKey(task)).some((next) => isWanted(next) && hasNoNode(next))
}
