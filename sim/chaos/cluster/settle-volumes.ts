import type { Task } from "../../../core/model/task.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { specOf } from "../../../core/store/reader.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { boundVolumes } from "../../../scheduler/volumes/binding.ts"
import { reasonOfSurplus } from "../../../scheduler/volumes/surplus.ts"
import { isWanted } from "./checkers/tasks.ts"

export const hasVolumes = (store: ClusterStore, task: Task): boolean =>
  (specOf(store, task)?.ContainerSpec?.Mounts?.length ?? 0) > 0

/** Whether a move is taking some volume from the task's node. Tasks go on there until its last pass. */
export const isAtSourceOfMove = (store: ClusterStore, task: Task): boolean =>
  hasVolumes(store, task) && store.find("volumes", "state", "moving").some(({ Move }) => Move?.From === task.NodeID)

/** Whether the task's volumes are in a state that only a user can resolve. */
function waitsForUser(store: ClusterStore, task: Task): boolean {
  const volumes = boundVolumes(store, task)
  const hasUsableHome = ({ Fixed, Home = "", Unconfirmed, Missing }: VolumeRecord): boolean => {
    const node = store.get("nodes", Home)
    if (!Fixed || Unconfirmed || Missing || node === undefined) return false
    return (task.NodeID ?? Home) === Home && nodeMatches(constraintsOf(specOf(store, task) ?? {}), node)
  }
  const areApart = new Set(volumes.map(({ Home }) => Home)).size > 1
  return areApart || !volumes.every(hasUsableHome) || reasonOfSurplus(store, task) !== undefined
}

/**
 * Reports a move that has not ended, or a task that waits for its volume without a reason. All nodes must be up and
 * active.
 */
export function unsettledVolume(store: ClusterStore): string | undefined {
  for (const { ID, Home = "", Move, Stuck } of store.find("volumes", "state", "moving")) {
    const hasNoTarget = Move?.State === "waiting" && Stuck !== undefined
    if (!hasNoTarget && store.get("nodes", Home))
      return `the move of volume ${ID} is ${Move?.State} (${Move?.ReportedError ?? Move?.Error ?? "no error"})`
  }
  for (const task of store.all("tasks"))
    if (task.WaitsFor && isWanted(task) && !(task.Status.Err && waitsForUser(store, task)))
      return `task ${task.ID} waits for its volume (${task.Status.Err ?? "no reason"})`
  return undefined
}
