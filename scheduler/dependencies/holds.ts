import type { Version } from "../../core/model/common.ts"
import {
  dependenciesOf,
  describeHold,
  type Hold,
  isRunOnce,
  type Wait,
} from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { isStopped, stoppedReason } from "../../core/model/lifecycle.ts"
import type { Service, UpdateStatus } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { each, type Work } from "../../core/work.ts"
import { rollingBack } from "../orchestrator/spec-versions.ts"
import { isSameTemplate } from "../orchestrator/update/dirty.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { isDesiredRunning, recordSpec, stopTask } from "../tasks.ts"

/*
 * The writes that hold a release back and let it go. While a service has a `Hold`, it gets no rolling update. If a
 * version is serving, new tasks are made from that. Otherwise they are made from the latest spec, and stay in state NEW.
 */

/** Why the new tasks of a service may not be placed yet, or undefined if they may. */
export function holdReason({ Hold, Spec }: Service): string | undefined {
  if (isStopped(Spec) && !hasTriggers(Spec)) return stoppedReason
  return Hold && !Hold.Serving ? describeHold(Hold) : undefined
}

/** Holds a service's new spec until its conditions have been checked. `before` is undefined for a new service. */
export function* hold(tx: Transaction, service: Service, before: Service | undefined): Work<void> {
  const followsTasks = service.Replaces !== undefined || service.After !== undefined || service.AwaitsRelease
  if (!service.Hold && !followsTasks && dependenciesOf(service.Spec).length === 0 && !isRunOnce(service.Spec)) return
  const Serving = service.Hold ? service.Hold.Serving : before && servingVersion(tx, before)
  const IsRollback = service.UpdateStatus?.State === "rollback_started"
  const Hold: Hold = { For: [], ...(Serving && { Serving }), ...(IsRollback && { IsRollback }) }
  tx.update("services", { ...service, Hold })
  // Unplaced tasks of an earlier spec are removed, so that they do not start when the hold is lifted.
  yield* each(Serving ? [] : unplacedTasks(tx, service), (task) => {
    if (task.SpecVersion.Index !== service.SpecVersion.Index) stopTask(tx, task.ID, "remove", service.Deploy?.Revision)
  })
}

function servingVersion(tx: Transaction, before: Service): Version | undefined {
  if (before.JobStatus || isStopped(before.Spec) || !tx.find("tasks", "service", before.ID).some(isDesiredRunning))
    return undefined
  recordSpec(tx, before)
  return before.SpecVersion
}

/** Whether the held spec is the one that serves, as after a rollback. Then there is nothing to wait for. */
export function isServing(reader: Reader, { ID, Spec, Hold }: Service): boolean {
  const record = Hold?.Serving && specRecordOf(reader, { ServiceID: ID, SpecVersion: Hold.Serving })
  if (!record) return false
  return isSameTemplate(record.Spec, Spec.TaskTemplate) && isEqualSpec(record.EndpointSpec, Spec.EndpointSpec)
}

/**
 * Records what a service waits for in its hold, and where Docker's clients look: in its update status, and as the error
 * of its tasks. A failed dependency shows as a paused update, because clients stop waiting then. Returns whether
 * anything changed.
 */
export function* keepWaiting(tx: Transaction, service: Service, For: ReadonlyArray<Wait>): Work<boolean> {
  const Hold: Hold = { ...service.Hold, For }
  const status: UpdateStatus = {
    State: For.some(({ HasFailed }) => HasFailed) ? "paused" : "updating",
    StartedAt: service.UpdateStatus?.StartedAt ?? tx.timestamp,
    Message: describeHold(Hold),
  }
  if (isEqualSpec(service.Hold, Hold) && isEqualSpec(service.UpdateStatus, status)) return false
  yield* explainTasks(tx, tx.update("services", { ...service, Hold, UpdateStatus: status }))
  return true
}

/** Lets a service's latest spec go ahead. The loops that follow see the change, and start its tasks or its update. */
export function* liftHold(tx: Transaction, held: Service): Work<void> {
  const { Hold, UpdateStatus: _status, Replaces: _replaces, After: _after, AwaitsRelease: _awaits, ...service } = held
  yield* explainTasks(tx, tx.update("services", Hold?.IsRollback ? rollingBack(service, tx.wallTime) : service))
}

/**
 * Writes the reason for a hold into a service's unplaced tasks, or clears it. The write also makes the allocator look
 * at a task again.
 */
function* explainTasks(tx: Transaction, service: Service): Work<void> {
  const Err = holdReason(service)
  yield* each(unplacedTasks(tx, service), (task) => {
    const { Err: before, ...status } = task.Status
    if (before !== Err) tx.update("tasks", { ...task, Status: { ...status, ...(Err && { Err }) } })
  })
}

const unplacedTasks = (reader: Reader, { ID }: Service): ReadonlyArray<Task> =>
  reader.find("tasks", "service", ID).filter((task) => task.Status.State === "new" && isDesiredRunning(task))
