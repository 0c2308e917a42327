// The writes that start, end and cancel a run of a job with triggers. A run is one iteration with one task.

import type { Instant } from "../../core/instant.ts"
import { type EndedRun, failedRunOf, type JobRun, type JobRuns, type MissedRun } from "../../core/model/job-runs.ts"
import { triggersOf } from "../../core/model/labels/values/triggers.ts"
import type { Service } from "../../core/model/service.ts"
import { stateRank, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { awaitsUpload } from "../dependencies/run-once.ts"
import { isOfIteration, type NewTaskContext, newestOf, newTask, stopTask } from "../tasks.ts"
import { resultOfRun, stepOfRun } from "./decisions.ts"

/** Changes fields of a job's `Runs`, where undefined removes one. Nothing is written if nothing changes. */
export function changeRuns(
  tx: Transaction,
  job: Service,
  change: { readonly [Field in keyof JobRuns]?: JobRuns[Field] | undefined },
): Service {
  const Runs: JobRuns = Object.fromEntries(
    Object.entries({ ...job.Runs, ...change }).filter(([, value]) => value !== undefined),
  )
  return JSON.stringify(Runs) === JSON.stringify(job.Runs ?? {}) ? job : tx.update("services", { ...job, Runs })
}

/** The task of the latest run. */
export const taskOfRun = (reader: Reader, job: Service): Task | undefined =>
  newestOf(
    reader
      .find("tasks", "service", job.ID)
      .filter((task) => isOfIteration(task, job) && task.DesiredState !== "remove"),
  )

export function startRun(
  context: NewTaskContext,
  job: Service,
  scheduled: Pick<JobRun, "Due" | "Delay"> = {},
): Service {
  const { tx } = context
  const Index = (job.JobStatus?.JobIteration.Index ?? 0) + 1
  const started = changeRuns(
    tx,
    { ...job, JobStatus: { JobIteration: { Index }, LastExecution: tx.timestamp } },
    { Current: { Number: Index, StartedAt: Math.floor(tx.wallTime), ...scheduled } },
  )
  newTask(context, started, { Slot: 0 }, job.Deploy?.Revision, "complete")
  return started
}

export function missRun(tx: Transaction, job: Service, Due: Instant, Because: MissedRun["Because"]): Service {
  const blocking = Because === "overlap" ? job.Runs?.Current : undefined
  return changeRuns(tx, job, {
    Missed: { Due, Because, After: job.JobStatus?.JobIteration.Index ?? 0 },
    ...(blocking && { Current: { ...blocking, Dropped: (blocking.Dropped ?? 0) + 1 } }),
  })
}

export function cancelRun(tx: Transaction, job: Service): Service {
  const current = job.Runs?.Current
  if (current === undefined) return job
  stopTask(tx, taskOfRun(tx, job)?.ID ?? "", "shutdown", undefined)
  return changeRuns(tx, job, { Current: { ...current, IsCancelled: true } })
}

/** Keeps the current run up to date, and records its result when it has ended. */
export function followRun(context: NewTaskContext, job: Service): Service {
  const { tx } = context
  const run = job.Runs?.Current
  if (run === undefined) return job

  const task = taskOfRun(tx, job)
  const isOfEarlierSpec = task !== undefined && task.SpecVersion.Index !== job.SpecVersion.Index
  if (isOfEarlierSpec && !run.IsCancelled && awaitsUpload(tx, task)) return followRun(context, cancelRun(tx, job))

  const node = tx.get("nodes", task?.NodeID ?? "")
  switch (stepOfRun(job, run, task, node)) {
    case "keep":
      return job
    case "cancel":
      return followRun(context, cancelRun(tx, job))
    case "renew":
      stopTask(tx, task?.ID ?? "", "remove", job.Deploy?.Revision)
      newTask(context, job, { Slot: 0 }, job.Deploy?.Revision, "complete")
      return job
    case "end":
      return endRun(tx, job, resultOfRun(run, task, node))
  }
}

function endRun(tx: Transaction, job: Service, Last: EndedRun): Service {
  const missed = job.Runs?.Missed
  const isMadeUp = Last.Result === "succeeded" && missed !== undefined && missed.After < Last.Number
  const Failed = Last.Result === "cancelled" ? failedRunOf(job) : undefined
  return changeRuns(tx, job, { Current: undefined, Last, Failed, ...(isMadeUp && { Missed: undefined }) })
}

/**
 * Pauses all schedules after the cluster was recovered from an earlier state. Runs that were about to start in that
 * state are cancelled, because they may have taken place since.
 */
export function pauseSchedules(tx: Transaction): void {
  for (const job of [...tx.all("services")]) {
    const task = job.Runs?.Current && taskOfRun(tx, job)
    const settled = task && stateRank(task.Status.State) < stateRank("running") ? cancelRun(tx, job) : job
    if (triggersOf(job.Spec).Cron !== undefined)
      changeRuns(tx, settled, { IsRecovered: true, Next: undefined, Queued: undefined, Waiting: undefined })
  }
}
