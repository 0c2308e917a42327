import { haveOtherSources, sourcesLabel } from "../../core/model/in-place.ts"
import { rollbackLabel } from "../../core/model/labels/rollback-label.ts"
import { isRunOnce, runOnceLabel } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { shippedImagesOf } from "../../core/model/shipped-image.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { mayRestart } from "../orchestrator/restart-policy.ts"
import { isSameTemplate } from "../orchestrator/update/dirty.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { hasRollbackRun, isOfIteration, mayBeAlive } from "../tasks.ts"

export const runsOnce = (reader: Reader, { Spec }: Service): boolean =>
  isRunOnce(Spec) && policyOf(reader).honoursComposeKeys

/** Whether a task cannot have started, because no manager has all of its image yet. That upload may never end. */
export function awaitsUpload(reader: Reader, task: Task): boolean {
  if (!["assigned", "accepted", "preparing"].includes(task.Status.State)) return false
  return shippedImagesOf(specOf(reader, task)).some((name) => {
    const record = reader.get("images", name)
    return record?.IsAwaited && record.Holders.length === 0
  })
}

/** Whether a job's task may have started, and has neither ended nor been told to stop. */
export const isAtWork = (reader: Reader, task: Task): boolean =>
  task.DesiredState === "complete" && mayBeAlive(task) && !awaitsUpload(reader, task)

/**
 * Whether a task of a job's earlier run is left to finish instead of being stopped. A forced update stops even a
 * migration halfway.
 */
export function isLeftToFinish(reader: Reader, job: Service, task: Task): boolean {
  const isForced = (specOf(reader, task)?.ForceUpdate ?? 0) < (job.Spec.TaskTemplate.ForceUpdate ?? 0)
  return isAtWork(reader, task) && !isForced && (runsOnce(reader, job) || job.After?.includes(task.ID) === true)
}

const currentRun = (reader: Reader, service: Service): ReadonlyArray<Task> =>
  reader.find("tasks", "service", service.ID).filter((task) => isOfIteration(task, service))

/** Whether a slot of the job's current run has only failed tasks, and gets no further attempt. */
export function hasJobFailed(reader: Reader, job: Service): boolean {
  const tasks = currentRun(reader, job)
  const hasFailed = ({ Status }: Task): boolean => isTerminal(Status.State) && Status.State !== "complete"
  const hopeful = new Set(tasks.filter((task) => !hasFailed(task)).map(slotKey))
  return tasks.some((task) => !hopeful.has(slotKey(task)) && !mayRestart(reader, task))
}

/** The message of a task that a rollback has completed without a container. */
export const skippedMessage = "skipped by a rollback"

export const isRunSkipped = (reader: Reader, job: Service): boolean =>
  currentRun(reader, job).some(({ Status }) => Status.Message === skippedMessage)

/**
 * Whether a rollback has started this job's run. A rollback is the escape from a bad release, so a job that fails in it
 * must not keep that release running.
 */
export const isRunByRollback = (reader: Reader, name: string): boolean =>
  reader.find("services", "name", name).some(hasRollbackRun)

export function changesOnlyLabels(before: ServiceSpec, after: ServiceSpec, ...labels: ReadonlyArray<string>): boolean {
  const blanks = Object.fromEntries(labels.map((label) => [label, ""]))
  const withoutLabels = (spec: ServiceSpec): ServiceSpec => ({ ...spec, Labels: { ...spec.Labels, ...blanks } })
  const isChanged = labels.some((label) => before.Labels?.[label] !== after.Labels?.[label])
  return isChanged && isEqualSpec(withoutLabels(before), withoutLabels(after))
}

/**
 * Whether an update leaves a job's run as it is, under way or complete. In Swarm every update runs a job again, and a
 * deploy updates all services of its stack.
 */
export function keepsRun(reader: Reader, before: Service, after: Service): boolean {
  if (hasTriggers(after.Spec)) return true
  if (haveOtherSources(before.Spec, after.Spec)) return false
  // Adding the rollback label must not run the job again, since that would overwrite the dump that it is meant to
  // protect.
  if (policyOf(reader).honoursComposeKeys && changesOnlyLabels(before.Spec, after.Spec, rollbackLabel, sourcesLabel))
    return !hasJobFailed(reader, before)
  return (
    runsOnce(reader, after) &&
    before.Spec.Labels?.[runOnceLabel] === after.Spec.Labels?.[runOnceLabel] &&
    isSameTemplate(before.Spec.TaskTemplate, after.Spec.TaskTemplate) &&
    isEqualSpec(before.Spec.Mode, after.Spec.Mode) &&
    isEqualSpec(before.Spec.EndpointSpec, after.Spec.EndpointSpec) &&
    !hasJobFailed(reader, before)
  )
}

/**
 * A task that the service has to wait for because it may still be running: one of the job's earlier run, of the service
 * that this one replaces, or of a migration that was running when the release began. A node being down does not prove
 * that its task has stopped.
 */
export function earlierRunner(reader: Reader, service: Service): Task | undefined {
  const own = isRunOnce(service.Spec) ? reader.find("tasks", "service", service.ID) : []
  const replaced = service.Replaces === undefined ? [] : reader.find("tasks", "service", service.Replaces)
  const migrations = service.After?.flatMap((id) => reader.get("tasks", id) ?? []) ?? []
  // A migration that was told to stop on a lost node is not waited for: the user wants the other services to go on.
  const isAwaited = (task: Task): boolean =>
    isAtWork(reader, task) || (mayBeAlive(task) && reader.get("nodes", task.NodeID ?? "")?.Status.State !== "down")
  return (
    own.find((task) => !isOfIteration(task, service) && mayBeAlive(task)) ??
    replaced.find(mayBeAlive) ??
    migrations.find(isAwaited)
  )
}
