// Requests about a job with triggers.

import * as Result from "effect/Result"
import { parseSchedule } from "../../../core/cron.ts"
import { type Answer, type ApiError, apiError, refuse } from "../../../core/errors.ts"
import { type JobAction, minuteText } from "../../../core/model/job-runs.ts"
import { hasTriggers, triggersLabel, triggersOf } from "../../../core/model/labels/values/triggers.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { cancelRun, changeRuns, startRun } from "../../../scheduler/triggers/runs.ts"
import type { ControlContext } from "./context.ts"
import { resolve } from "./resolve.ts"

export interface JobRequest {
  readonly name: string
  readonly action: JobAction
}

/** Runs, cancels or resumes a job. `Run` is the number of the run that is in progress. */
export function controlJob(context: ControlContext, { name, action }: JobRequest): Answer<{ readonly Run?: number }> {
  return Result.flatMap(resolve(context.tx, "services", name), (job) => {
    if (!hasTriggers(job.Spec)) return refuse(400, `${job.Spec.Name} is not one of a project's jobs`)
    const error = action === "run" ? manualRunError(job) : undefined
    if (error) return Result.fail(error)
    const run = act(context, job, action).Runs?.Current
    return Result.succeed(run ? { Run: run.Number } : {})
  })
}

function act(context: ControlContext, job: Service, action: JobAction): Service {
  switch (action) {
    case "run":
      return startRun(context, job)
    case "cancel":
      return cancelRun(context.tx, job)
    case "resume":
      return changeRuns(context.tx, job, { IsRecovered: undefined })
  }
}

/**
 * The error for `service update --force` on a job with triggers. The job has no completions to wait for, so Docker's
 * client would report "job complete" before the run began.
 */
export const forcedRunError = (job: Service): ApiError =>
  manualRunError(job) ?? apiError(400, `no update runs the job ${job.Spec.Name}: use 'drydock compose run'`)

function manualRunError({ Spec, Runs }: Service): ApiError | undefined {
  if (!triggersOf(Spec).Manual)
    return apiError(400, `job ${Spec.Name} cannot be run by hand: it has triggers.manual: false`)
  if (Runs?.Current === undefined) return undefined
  const fact = `job ${Spec.Name} has been running since ${minuteText(Runs.Current.StartedAt)}`
  return apiError(409, `${fact}. Wait for it, or end it with 'drydock compose kill'`)
}

export function triggersError(spec: ServiceSpec): string | undefined {
  if (!hasTriggers(spec)) return undefined
  if (spec.Mode?.ReplicatedJob?.TotalCompletions !== 0 || spec.TaskTemplate.RestartPolicy?.Condition !== "none")
    return `a job with the label ${triggersLabel.name} has no replicas and no restarts. To run it, use 'drydock compose run'`
  const { Cron, Timezone } = triggersOf(spec)
  const schedule = Cron === undefined ? undefined : parseSchedule(Cron, Timezone)
  return schedule && Result.isFailure(schedule) ? schedule.failure : undefined
}
