// Lets a release wait for the migrations that are running, and lets a rollback skip the new run of a job.

import { jobSizeOf, modeOf } from "../../../core/model/defaults.ts"
import { isRunOnce, stopMigrationHint } from "../../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import type { Service } from "../../../core/model/service.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { isAtWork, runsOnce, skippedMessage } from "../../../scheduler/dependencies/run-once.ts"
import { takesJobs } from "../../../scheduler/orchestrator/jobs.ts"
import { isOfIteration, type NewTaskContext, newTask, type SlotOrNode } from "../../../scheduler/tasks.ts"
import type { Refusal } from "../../protocol/release.ts"
import { type Step, servicesWith } from "./steps.ts"

export interface Migration {
  readonly job: Service
  readonly task: Task
}

/**
 * The running migrations of a stack. `anyJob` includes the jobs that no service waits for, whose tasks Swarm stops at
 * an update.
 */
export const runningMigrations = (reader: Reader, stack: string, anyJob: boolean): ReadonlyArray<Migration> =>
  reader
    .find("services", "stack", stack)
    .filter((job) => rulesOf(job.Spec).awaited === "completion" && (anyJob || runsOnce(reader, job)))
    .flatMap((job) => runsOf(reader, job))

const runsOf = (reader: Reader, job: Service): ReadonlyArray<Migration> =>
  reader
    .find("tasks", "service", job.ID)
    .filter((task) => isAtWork(reader, task))
    .map((task) => ({ job, task }))

/**
 * The runs of jobs with triggers that the steps replace. A job that loses its triggers, as when a service begins to
 * wait for it, is removed and created again.
 */
export const replacedRuns = (reader: Reader, steps: ReadonlyArray<Step>): ReadonlyArray<Migration> =>
  servicesWith(steps, "replace")
    .flatMap((name) => reader.find("services", "name", name))
    .flatMap((job) => (hasTriggers(job.Spec) ? runsOf(reader, job) : []))

/**
 * Whether a running job delays a service. A migration may need any service of its stack. Another job only delays its
 * own next run.
 */
const delays = ({ job }: Migration, name: string): boolean => isRunOnce(job.Spec) || job.Spec.Name === name

/**
 * Refuses to remove a service while a migration runs. A new spec can be held back, but a removal cannot, so a release
 * with a removal is refused until the migration has ended.
 */
export function removalRefusals(steps: ReadonlyArray<Step>, running: ReadonlyArray<Migration>): ReadonlyArray<Refusal> {
  const removals = steps.filter(({ Kind, Action }) => Kind === "service" && ["remove", "replace"].includes(Action))
  const awaited = running.find((migration) => removals.some(({ Name }) => delays(migration, Name)))
  if (awaited === undefined) return []
  const WaitsFor = awaited.job.Spec.Name
  return [{ Message: `${WaitsFor} has to finish before a service is removed ${stopMigrationHint}`, WaitsFor }]
}

export const getsNewTasks = (service: Service, before: Service | undefined): boolean =>
  service.JobStatus
    ? service.JobStatus.JobIteration.Index !== before?.JobStatus?.JobIteration.Index
    : service.SpecVersion.Index !== before?.SpecVersion.Index

/**
 * Marks a service that a step has written, so that the dependency waiter holds back its new tasks until the running
 * migrations have ended.
 */
export function awaitMigrations(
  tx: Transaction,
  service: Service,
  before: Service | undefined,
  running: ReadonlyArray<Migration>,
): void {
  const After = running.filter((migration) => delays(migration, service.Spec.Name)).map(({ task }) => task.ID)
  if (!hasTriggers(service.Spec) && getsNewTasks(service, before) && After.length > 0)
    tx.update("services", { ...service, After })
}

/** Whether a service is a job whose latest run has no task yet. */
export const hasNewRun = (reader: Reader, job: Service): boolean =>
  job.JobStatus !== undefined && !reader.find("tasks", "service", job.ID).some((task) => isOfIteration(task, job))

/**
 * Completes a job's new run without a container. It creates complete tasks, so that every manager and client treats the
 * job as done, whatever its version.
 */
export function skipRun(context: NewTaskContext, job: Service, Message = skippedMessage): void {
  const { tx } = context
  const places: ReadonlyArray<SlotOrNode> =
    modeOf(job.Spec) === "global-job"
      ? [...tx.all("nodes")].filter((node) => takesJobs(tx, node, job)).map(({ ID }) => ({ NodeID: ID }))
      : Array.from({ length: jobSizeOf(job.Spec).totalCompletions }, (_, Slot) => ({ Slot }))
  for (const place of places) {
    const task = newTask(context, job, place, job.Deploy?.Revision, "complete")
    tx.update("tasks", { ...task, Status: { ...task.Status, State: "complete", Message } })
  }
}
