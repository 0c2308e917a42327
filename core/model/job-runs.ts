// What the leader remembers of a job with triggers. Times are by its wall clock, except for `RunWait.Since`.

import type { Instant, Millis } from "../instant.ts"
import type { Labels } from "./common.ts"
import type { Incident } from "./history.ts"
import { isRetired, triggersOf } from "./labels/values/triggers.ts"
import { isStopped } from "./lifecycle.ts"

export interface JobRuns {
  /** The next due time. Absent without a schedule, and while that is paused. */
  readonly Next?: Instant
  /** The cron expression and time zone from which `Next` was computed. */
  readonly Schedule?: string
  /** The spans of due times that have already started, and never start again. */
  readonly Started?: ReadonlyArray<Span>
  /** A due time that waits for the current run, or for the job's dependencies. */
  readonly Queued?: Instant
  /** Why the queued run is late. */
  readonly Waiting?: RunWait
  readonly Current?: JobRun
  readonly Last?: EndedRun
  /** A failed run before the last one, if all runs since were cancelled. */
  readonly Failed?: EndedRun
  /** A due time that was missed. It is kept until a later run has succeeded. */
  readonly Missed?: MissedRun
  /** Set if the cluster was recovered from an earlier state, so that it is unknown what has run since. */
  readonly IsRecovered?: true
}

export type Span = readonly [first: Instant, last: Instant]

/** Why the queued run is late: it waits for the job's dependencies, or for a current run that they have delayed. */
export interface RunWait {
  readonly Due: Instant
  /** When the wait began, in steady time. */
  readonly Since: Instant
  /** The names of the services that the run waits for. Empty while it waits for the current run. */
  readonly For: ReadonlyArray<string>
}

export interface JobRun {
  /** The `JobIteration` of the run's task. */
  readonly Number: number
  readonly StartedAt: Instant
  /** The time at which the run was due. Absent for a manual run. */
  readonly Due?: Instant
  readonly IsCancelled?: true
  /** How much later the run started because of the job's dependencies. */
  readonly Delay?: Millis
  /** How many due times were dropped because this run had not ended. */
  readonly Dropped?: number
}

export interface EndedRun extends JobRun {
  readonly Result: "succeeded" | "failed" | "cancelled"
  readonly Failure?: Incident
}

export interface MissedRun {
  readonly Due: Instant
  readonly Because: "overlap" | "outage"
  /** The number of the job's latest run when this one was missed. */
  readonly After: number
}

export const jobActions = ["run", "cancel", "resume"] as const
export type JobAction = (typeof jobActions)[number]

interface Job {
  readonly Spec: { readonly Labels?: Labels }
  readonly Runs?: JobRuns
}

/** Why a job's schedule is paused. Undefined if it is active, or if the job has no schedule. */
export function pauseOf({ Spec, Runs }: Job): "retired" | "recovered" | "stopped" | undefined {
  if (triggersOf(Spec).Cron === undefined) return undefined
  if (isRetired(Spec)) return "retired"
  if (Runs?.IsRecovered) return "recovered"
  return isStopped(Spec) ? "stopped" : undefined
}

/** The latest failure that no success has followed. */
export const failedRunOf = ({ Runs: { Last, Failed } = {} }: Job): EndedRun | undefined =>
  Last?.Result === "failed" ? Last : Failed

/** Formats a time to the minute: "2027-01-31 03:00 UTC". */
export const minuteText = (at: Instant): string => `${new Date(at).toISOString().slice(0, 16).replace("T", " ")} UTC`

export function describeNextRun(job: Job): string {
  const pause = pauseOf(job)
  if (pause === "retired") return "paused, because the project's file no longer has it"
  if (pause !== undefined) return "paused until 'drydock compose start'"
  const awaited = job.Runs?.Current ? [] : (job.Runs?.Waiting?.For ?? [])
  if (awaited.length > 0) return `a run waits for ${awaited.join(" and ")} to be ready`
  if (job.Runs?.Queued !== undefined) return "next run when this one has ended"
  if (job.Runs?.Next !== undefined) return `next run at ${minuteText(job.Runs.Next)}`
  return triggersOf(job.Spec).Manual ? "runs with 'drydock compose run'" : "nothing starts it"
}

export function describeLastRun({ Runs: { Last } = {} }: Job): string {
  if (Last === undefined) return "no result yet"
  return `last run ${Last.Result === "cancelled" ? "was cancelled" : Last.Result}`
}
