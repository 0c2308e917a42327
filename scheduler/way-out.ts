import type { ReleaseRecord } from "../core/model/stack.ts"
import { stateRank, type Task } from "../core/model/task.ts"
import { isToRun } from "../core/model/task-state.ts"
import type { VolumeRecord } from "../core/model/volume.ts"
import type { Reader } from "../core/store/reader.ts"
import { scan, type Work } from "../core/work.ts"
import { liveUsers } from "./volumes/users.ts"

/**
 * Whether a rollback or a cancelled move still needs the control loops. It scans several tables, so call it only after
 * a failed assertion.
 */
export function* isOnWayOut(reader: Reader): Work<boolean> {
  let isFound = false
  yield* scan(reader.all("services"), ({ UpdateStatus }) => (isFound ||= UpdateStatus?.State === "rollback_started"))
  yield* scan(reader.all("releases"), (record) => (isFound ||= isOpenRollback(record)))
  yield* scan(reader.all("volumes"), (record) => (isFound ||= waitsAfterCancelling(reader, record)))
  return isFound
}

const isOpenRollback = ({ Release: { Action, Outcome } }: ReleaseRecord): boolean =>
  Action === "rollback" && Outcome?.State === "deploying"

const waitsAfterCancelling = (reader: Reader, record: VolumeRecord): boolean =>
  record.Move === undefined &&
  record.LastMove?.Result === "cancelled" &&
  liveUsers(reader, record).some(({ tasks }) => tasks.some(isYetToStart))

const isYetToStart = ({ DesiredState, Status }: Task): boolean =>
  isToRun(DesiredState) && stateRank(Status.State) < stateRank("running")
