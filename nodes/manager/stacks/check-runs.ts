// The writes that hold a release's checks back, start them, and skip them. The rules are in checks.ts.

import { checkActionLabel, checkTimeoutOf, isCheck, notRunMessage } from "../../../core/model/check.ts"
import { jobSizeOf, modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { isStopped } from "../../../core/model/lifecycle.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { CheckRun, ReleaseRecord } from "../../../core/model/stack.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { type NewTaskContext, stopTask } from "../../../scheduler/tasks.ts"
import { getsNewTasks, skipRun } from "./migrations.ts"

/** What the leader has to do with a check: start a new run, begin to count its time, or have it wait again. */
export type CheckStep = "start" | "time" | "postpone"

/** Whether a spec is that of a check that is switched on. Stopping a check or scaling it to 0 switches it off. */
export function isRunnableCheck(spec: ServiceSpec): boolean {
  if (!isCheck(spec) || isStopped(spec)) return false
  if (modeOf(spec) === "replicated") return replicasOf(spec) > 0
  return modeOf(spec) !== "replicated-job" || jobSizeOf(spec).totalCompletions > 0
}

export const checksOf = (reader: Reader, stack: string): ReadonlyArray<Service> =>
  reader.find("services", "stack", stack).filter(({ Spec }) => isRunnableCheck(Spec))

export const failureActionOf = ({ Labels, UpdateConfig }: ServiceSpec): string =>
  UpdateConfig?.FailureAction ?? Labels?.[checkActionLabel] ?? "rollback"

/**
 * Marks a check that a step has written, so that the dependency waiter holds back its new tasks until the release
 * starts it.
 */
export function holdCheck(tx: Transaction, check: Service, before: Service | undefined): void {
  if (isRunnableCheck(check.Spec) && getsNewTasks(check, before))
    tx.update("services", { ...check, AwaitsRelease: true })
}

/** Stores the steps in the release, and starts the checks that are due. */
export function takeCheckSteps(
  tx: Transaction,
  record: ReleaseRecord,
  steps: ReadonlyMap<string, CheckStep>,
): ReleaseRecord {
  if (steps.size === 0) return record
  const trial = record.Trial
  const Checks = (trial.Checks ?? []).map((run): CheckRun => {
    const { Name } = run
    const [check] = tx.find("services", "name", Name)
    const step = steps.get(Name)
    if (check === undefined || step === undefined) return run
    if (step === "postpone") return { Name }
    if (step === "time") return { ...run, Deadline: tx.steadyTime + checkTimeoutOf(check.Spec) }
    startAnew(tx, check)
    return { Name, StartedAt: tx.steadyTime }
  })
  return tx.update("releases", { ...record, Trial: { ...trial, Checks } })
}

/**
 * Starts a new run of a check. Its spec stays the same, so that a run does not change the stack. From now on, only its
 * `depends_on` can hold it back.
 */
function startAnew(tx: Transaction, held: Service): Service {
  const { AwaitsRelease: _awaits, UpdateStatus: _status, Hold, ...rest } = held
  const check = { ...rest, ...(Hold && { Hold: { For: [] } }) }
  if (check.JobStatus) {
    const JobIteration = { Index: check.JobStatus.JobIteration.Index + 1 }
    return tx.update("services", { ...check, JobStatus: { JobIteration, LastExecution: tx.timestamp } })
  }

  for (const { ID } of tx.find("tasks", "service", check.ID)) stopTask(tx, ID, "remove", check.Deploy?.Revision)
  // With a new version the orchestrator fills the empty slots.
  const Index = Math.max(check.SpecVersion.Index, check.PreviousSpecVersion?.Index ?? 0) + 1
  return tx.update("services", { ...check, SpecVersion: { Index } })
}

/** Skips a check that is not to judge its release: a script does not run, and a watching check only watches. */
export function skipCheck(context: NewTaskContext, check: Service): void {
  if (check.JobStatus) skipRun(context, startAnew(context.tx, check), notRunMessage)
  else if (check.AwaitsRelease) startAnew(context.tx, check)
}

/** Skips the checks that still wait for a release that has ended, so that they are not held back for ever. */
export function freeChecks(context: NewTaskContext, { Stack, Release: { Outcome } }: ReleaseRecord): void {
  if (Outcome?.State === "deploying" || Outcome?.Undo?.State === "pending") return
  for (const service of context.tx.find("services", "stack", Stack))
    if (service.AwaitsRelease) skipCheck(context, service)
}
