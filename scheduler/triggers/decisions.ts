// The rules for the runs of a job with triggers. Nothing here writes: job-timer.ts and runs.ts carry out the decisions.

import { type Instant, minutes } from "../../core/instant.ts"
import { type EndedRun, type JobRun, type MissedRun, pauseOf, waitOfRun } from "../../core/model/job-runs.ts"
import { triggersOf } from "../../core/model/labels/values/triggers.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { endOf } from "../causes.ts"
import { isNodeDown } from "../condition/in-store.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { type DueTimes, onTime_ms } from "./due-times.ts"

export type Job = Pick<Service, "Spec" | "SpecVersion" | "Runs">

export interface DueDecision {
  readonly due: Instant
  /**
   * "queue": its run starts when `stepOfQueued` says so, as a rule at once. "defer": the same, although the current run
   * forbids that, because that run has started late. Otherwise it is missed for this reason.
   */
  readonly action: "queue" | "defer" | MissedRun["Because"]
}

/** What becomes of the due times that have come, the earliest first. At most one of them gets a run. */
export function decideDueTimes({ Spec, Runs = {} }: Job, { onTime, late }: DueTimes): ReadonlyArray<DueDecision> {
  const { Concurrency = "forbid", MissedFires = "one" } = triggersOf(Spec)
  const { Current, Queued } = Runs
  const makesUp = late !== undefined && MissedFires === "one"
  const skipped: ReadonlyArray<DueDecision> = late === undefined || makesUp ? [] : [{ due: late, action: "outage" }]
  const due = onTime ?? (makesUp ? late : undefined)
  if (due === undefined) return skipped
  if (Current === undefined) return [...skipped, { due, action: "queue" }]
  if (Queued !== undefined) return [...skipped, { due, action: "overlap" }]

  // After an outage, the end of the last run may only have gone unreported, so the run that makes up waits for it.
  if (Concurrency === "queue" || makesUp) return [...skipped, { due, action: "queue" }]
  return [...skipped, { due, action: Current.Delay && !Current.Dropped ? "defer" : "overlap" }]
}

const dependencyWait_ms_max = minutes(10)

/** The steady time at which the queued run has waited long enough: for its dependencies, or for a run that was late. */
export function endOfWait(job: Job): Instant | undefined {
  const wait = waitOfRun(job)
  const current = job.Runs?.Current
  const limit = current ? current.Delay : dependencyWait_ms_max
  return wait && limit !== undefined ? wait.Since + limit : undefined
}

/**
 * For a new leader: what becomes of a run whose wait for its dependencies has ended while the cluster had no leader. Like
 * any run that makes up for an outage, it gets a whole wait, because its database may still be booting.
 */
export function stepAfterOutage(
  job: Job,
  { wallTime, steadyTime }: Pick<Transaction, "wallTime" | "steadyTime">,
): "none" | "wait again" | "miss" {
  const { Current, Next = Number.POSITIVE_INFINITY } = job.Runs ?? {}
  const end = endOfWait(job)
  if (Current || end === undefined || steadyTime < end + onTime_ms) return "none"
  return triggersOf(job.Spec).MissedFires === "skip" || wallTime >= Next ? "miss" : "wait again"
}

/**
 * What becomes of the queued due time. `unready`: the dependencies that it would wait for.
 * "drop": the current run would not have ended in time even without its delay.
 */
export function stepOfQueued(
  job: Job,
  unready: ReadonlyArray<string>,
  { wallTime, steadyTime }: Pick<Transaction, "wallTime" | "steadyTime">,
): "none" | "wait" | "start" | "drop" {
  const { Queued, Current, Next = Number.POSITIVE_INFINITY } = job.Runs ?? {}
  if (Queued === undefined || pauseOf(job)) return "none"
  const isOverdue = steadyTime >= (endOfWait(job) ?? Number.POSITIVE_INFINITY)
  if (Current) return isOverdue ? "drop" : "none"

  // Only one due time can be queued, so the next one would be lost.
  const mustMakeRoom = wallTime >= Next
  return isOverdue || mustMakeRoom || unready.length === 0 ? "start" : "wait"
}

/** What becomes of the current run. "renew": it has no node yet, and gets the latest spec, which may fit on one. */
export function stepOfRun(
  job: Job,
  run: JobRun,
  task: Task | undefined,
  node: Node | undefined,
): "keep" | "cancel" | "renew" | "end" {
  if (task === undefined) return "end"
  const isWanted = isDesiredRunning(task) && !isTerminal(task.Status.State)
  // Only a user can say that a task on an unreachable node no longer counts.
  if (mayBeAlive(task)) return !isWanted && run.IsCancelled && isNodeDown(node) ? "end" : "keep"
  if (!isWanted) return "end"

  // It may wait for a node for days, and must not begin in the middle of what the pause is for.
  if (run.Due !== undefined && pauseOf(job)) return "cancel"
  const isOutdated = task.SpecVersion.Index !== job.SpecVersion.Index || (task.NodeID !== undefined && !node)
  return isOutdated ? "renew" : "keep"
}

export function resultOfRun(run: JobRun, task: Task | undefined, node: Node | undefined): EndedRun {
  // A program may also exit with 0 because its engine has stopped it.
  if (task?.Status.State === "complete" && task.Status.Failure === undefined) return { ...run, Result: "succeeded" }
  if (run.IsCancelled) return { ...run, Result: "cancelled" }
  const Failure = typeof task?.StopCause === "object" ? task.StopCause : task && endOf(task, node)
  return { ...run, Result: "failed", ...(Failure && { Failure }) }
}
