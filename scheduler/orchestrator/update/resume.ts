import { fromRfc3339, type Instant } from "../../../core/instant.ts"
import { isMove } from "../../../core/model/history.ts"
import type { Service } from "../../../core/model/service.ts"
import { isLeaving, stateRank, type Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { updatedAt } from "../../../core/store/steady-time.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Work } from "../../../core/work.ts"
import type { CycleInput } from "../../loop.ts"
import { isDesiredRunning } from "../../tasks.ts"
import type { Slot } from "../slots.ts"
import { updateSettingsOf } from "./config.ts"
import { isTaskDirty } from "./dirty.ts"
import type { SlotUpdate } from "./slot-update.ts"
import { isUnderWay } from "./status.ts"

/** State of an update that an earlier leader started. */
export interface InProgressUpdate {
  readonly slots: ReadonlyMap<string, SlotUpdate>
  /** The IDs of the tasks that the update created and that are still monitored, with their start times. */
  readonly made: ReadonlyMap<string, Instant | undefined>
}

export const noneInProgress: InProgressUpdate = { slots: new Map(), made: new Map() }

/** Reconstructs an update's progress from the tasks alone, so that a new leader respects its parallelism and order. */
export function* slotsInProgress(
  service: Service,
  slots: ReadonlyArray<Slot>,
  { tx, now }: CycleInput,
): Work<InProgressUpdate> {
  const { delay } = updateSettingsOf(service)
  const found = new Map<string, SlotUpdate>()
  const made = new Map<string, Instant | undefined>()
  const isEvicting = slots.some((slot) => slot.some(({ MakesWay }) => MakesWay))
  for (const slot of slots) {
    yield
    const task = slot.find(
      (one) => isMade(tx, service, one) && (isOfThisUpdate(service, one) || slot.some((two) => two.Moving)),
    )
    if (!task) continue
    // A drain's replacement may find no node before the drain ends, which in turn waits for the evictions.
    if (isEvicting && task.NodeID === undefined && isMove(task.Cause) && slot.length === 1) continue
    const key = slotKey(task)
    if (stateRank(task.Status.State) < stateRank("running")) {
      made.set(task.ID, undefined)
      found.set(key, { phase: "coming-up", slot: key, taskId: task.ID, startFirst: slot.length > 1 })
      continue
    }
    // `now` is monotonic time, so the start is derived from the task's age. The age is clamped, because the previous
    // leader's clock may have been ahead.
    const startedAt = now - Math.max(0, tx.steadyTime - updatedAt(task))
    // The task is monitored again, because what the nodes confirmed to the last leader is not stored.
    made.set(task.ID, startedAt)
    if (slot.length === 1 && startedAt + delay > now)
      found.set(key, { phase: "delay", slot: key, until: startedAt + delay })
  }
  return { slots: found, made }
}

/**
 * Whether a task was created by the update that is under way. Its spec version does not show that, because a rollback
 * also finds older tasks of that version.
 */
function isOfThisUpdate(service: Service, task: Task): boolean {
  if (!isUnderWay(service)) return false
  // The order of the log is checked first, since timestamps mislead if a clock was set back or the last leader's was
  // behind.
  const isWrittenSince = task.Version.Index >= service.Version.Index
  return isWrittenSince || isCreatedSinceStart(service, task)
}

export const isCreatedSinceStart = ({ UpdateStatus }: Service, task: Task): boolean =>
  fromRfc3339(task.CreatedAt) >= fromRfc3339(UpdateStatus?.StartedAt ?? "")

function isMade(reader: Reader, service: Service, task: Task): boolean {
  if (!isDesiredRunning(task) || isLeaving(task)) return false
  if (task.SpecVersion.Index === service.SpecVersion.Index) return true
  // A change that is undone at once gives the spec a new version, and the update continues with the tasks that it has.
  return isUnderWay(service) && isCreatedSinceStart(service, task) && !isTaskDirty(reader, service, task)
}
