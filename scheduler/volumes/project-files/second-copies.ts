// Merges second copies of a project path into its data. Containers may write to a second copy of a path before they are
// moved to the first.

import type { VolumeOrder, VolumeReport } from "../../../core/model/data/volume-orders.ts"
import { volumeState } from "../../../core/model/data/volume-state.ts"
import type { Task } from "../../../core/model/task.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { isDesiredRunning, mayBeAlive } from "../../tasks.ts"
import { changeVolume, hostOf } from "../records.ts"
import { dataOfPath, mountsVolume, secondCopiesOfPath, sharedPathsOf } from "./mounts.ts"

export const mergeId = "merge"

const writersOf = (reader: Reader, { ID, Home = "" }: VolumeRecord): ReadonlyArray<Task> =>
  reader.find("tasks", "node", Home).filter((task) => mountsVolume(task, ID) && mayBeAlive(task))

/** The data into which a second copy can be merged, once nothing writes to that copy and neither is being moved. */
export function mergeTarget(reader: Reader, second: VolumeRecord): VolumeRecord | undefined {
  const data = second.Origin?.Kind === "stray" ? dataOfPath(reader, second.Origin.Path) : undefined
  if (data === undefined || volumeState(data) !== "settled" || volumeState(second) !== "settled") return undefined
  return writersOf(reader, second).length === 0 ? data : undefined
}

export function mergeOrder(reader: Reader, second: VolumeRecord, nodeId: string): VolumeOrder | undefined {
  const data = second.Home === nodeId ? mergeTarget(reader, second) : undefined
  return data?.Home === nodeId ? { type: "merge", name: second.ID, id: mergeId, into: data.ID } : undefined
}

export function applyMerge(tx: Transaction, { ID, Origin }: VolumeRecord, { state, error }: VolumeReport): void {
  if (Origin?.Kind !== "stray") return
  if (state !== "installed") return void changeVolume(tx, ID, { Origin: { ...Origin, Note: error } })

  changeVolume(tx, ID, { Origin: { ...Origin, Kind: "merged", Note: undefined }, Policy: "per-node" })
  const data = dataOfPath(tx, Origin.Path)
  if (error && data?.Origin?.Kind === "path") changeVolume(tx, data.ID, { Origin: { ...data.Origin, Note: error } })
}

/**
 * Why a task waits for a second copy, if it does. It waits for files that are about to be merged into its path, but not
 * for those that cannot be merged now.
 */
export function reasonOfSecondCopies(reader: Reader, task: Task): string | undefined {
  for (const path of sharedPathsOf(specOf(reader, task))) {
    const data = dataOfPath(reader, path)
    if (!data?.Fixed) continue
    const second = secondCopiesOfPath(reader, path).find((copy) => isComing(reader, copy))
    if (second)
      return `waiting for the files that were written to volume ${second.ID} on ${hostOf(reader, second.Home)}`

    // The task waits for its predecessor to stop, since only the last report shows whether that has written to another
    // copy.
    const stopping = reader
      .find("tasks", "slot", slotKey(task))
      .filter((other) => mayBeAlive(other) && !isDesiredRunning(other))
    const last = stopping.find(({ Status }) =>
      Status.Volumes?.some(({ Path, Name }) => Path === path && Name !== data.ID),
    )
    if (reader.get("nodes", last?.NodeID ?? "")?.Status.State === "ready")
      return `waiting for its last task to stop on ${hostOf(reader, last?.NodeID)}`
  }
  return undefined
}

function isComing(reader: Reader, second: VolumeRecord): boolean {
  const { Home = "", Move, LastMove, Origin } = second
  const hasFailed = Origin?.Kind !== "stray" || Origin.Note || Move?.Failures || LastMove?.Result === "failed"
  if (hasFailed || reader.get("nodes", Home)?.Status.State !== "ready") return false
  return ["settled", "moving"].includes(volumeState(second)) && !writersOf(reader, second).some(isDesiredRunning)
}
