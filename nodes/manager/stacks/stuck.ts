import { isCheck } from "../../../core/model/check.ts"
import { noRetryLabel } from "../../../core/model/labels/project-labels.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import { updatedAt } from "../../../core/store/steady-time.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { hasLatestVersion } from "../../../scheduler/current-task.ts"
import { hasJobFailed } from "../../../scheduler/dependencies/run-once.ts"
import { hasFailedForGood } from "../../../scheduler/orchestrator/restart-policy.ts"
import { updateSettingsOf } from "../../../scheduler/orchestrator/update/config.ts"
import { isPaused } from "../../../scheduler/orchestrator/update/status.ts"
import { isDesiredRunning, latestOf } from "../../../scheduler/tasks.ts"

/** Whether a service makes no progress by itself, and a deploy of the same spec should try it again. */
export function isStuck(tx: Transaction, service: Service): boolean {
  // A service that waits continues when its dependencies do, and a check is started by its release.
  if (service.Hold || isCheck(service.Spec) || hasTriggers(service.Spec)) return false
  if (service.JobStatus) return hasJobFailed(tx, service)
  if (isPaused(service)) return hasRecovered(tx, service)
  // After an automatic rollback, dependants wait until a deploy accepts the old spec.
  const isAwaited = (): boolean => tx.find("services", "dependency", service.Spec.Name).some(({ Hold }) => Hold)
  return service.UpdateStatus?.State === "rollback_completed" && isAwaited()
}

/** Whether a script that runs once has failed in every replica. A deploy runs it again, as `docker compose up` does. */
export function hasScriptFailed(tx: Transaction, { ID, Spec, Hold }: Service): boolean {
  if (Hold || !Spec.Labels?.[noRetryLabel]) return false
  const slots = new Set(
    tx.find("tasks", "service", ID).flatMap((task) => (task.DesiredState === "remove" ? [] : slotKey(task))),
  )
  const hasFailed = (tasks: ReadonlyArray<Task>): boolean => {
    const last = latestOf(tasks)
    return last !== undefined && !tasks.some(isDesiredRunning) && hasFailedForGood(Spec.Labels, last)
  }
  return slots.size > 0 && [...slots].every((slot) => hasFailed(tx.find("tasks", "slot", slot)))
}

/**
 * Whether every slot that the update has reached is healthy. A resumed update continues with the next slot, so each
 * retry of a broken release would otherwise stop one more healthy task.
 */
function hasRecovered(tx: Transaction, service: Service): boolean {
  const { monitor } = updateSettingsOf(service)
  const tasks = tx.find("tasks", "service", service.ID).filter(({ DesiredState }) => DesiredState !== "remove")
  const isNew = (task: Task): boolean => hasLatestVersion(service, task)
  const runs = (task: Task): boolean => isDesiredRunning(task) && task.Status.State === "running"
  const isWell = (task: Task): boolean => runs(task) && (!isNew(task) || tx.steadyTime - updatedAt(task) > monitor)
  const well = new Set(tasks.filter(isWell).map(slotKey))
  const hasFailedOrStarts = (task: Task): boolean => isDesiredRunning(task) || task.Status.State === "failed"
  return tasks.every((task) => !isNew(task) || !hasFailedOrStarts(task) || well.has(slotKey(task)))
}
