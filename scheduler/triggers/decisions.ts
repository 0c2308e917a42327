// The rules for the runs of a job with triggers. Nothing here writes: job-timer.ts and runs.ts carry out the decisions.

import { type Instant, minutes } from "../../core/instant.ts"
import { type EndedRun, type JobRun, type MissedRun, pauseOf } from "../../core/model/job-runs.ts"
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
   * What happens to the due time. "queue": its run starts when `stepOfQueued` says so, usually at once. "defer": it is
   * queued although the current run forbids an overlap, because that run started late. Any other value is the reason
   * why it is missed.
   */
  readonly action: "queue" | "defer" | MissedRun["Because"]
}

/** Decides for each due time that has come whether it runs or is missed, the earliest first. At most one gets a run. */
export function decideDueTimes({ Spec, Runs = {} }: Job, { onTime, late }: DueTimes): ReadonlyArray<DueDecision> {
  const { Concurrency = "forbid", MissedFires = "one" } = triggersOf(Spec)
  const { Current, Queued } = Runs
  const makesUp = late !== undefined && MissedFires === "one"
  const skipped: ReadonlyArray<DueDecision> = late === undefined || makesUp ? [] : [{ due: late, action: "outage" }]
  const due = onTime ?? (makesUp ? late : undefined)
  if (due === undefined) return skipped
  if (Current === undefined) return [...skipped, { due, action: "queue" }]
  if (Queued !== undefined) return [...skipped, { due, action: "overlap" }]

  // A run that makes up for an outage waits for the current run, whose end may just not have been reported yet.
  if (Concurrency === "queue" || makesUp) return [...skipped, { due, action: "queue" }]
  return [...skipped, { due, action: Current.Delay && !Current.Dropped ? "defer" : "overlap" }]
}

const dependencyWait_ms_max = minutes(10)

/**
 * The steady time at which the queued run stops waiting for its dependencies, or for a current run that started late.
 */
export function endOfWait(job: Job): Instant | undefined {
  const wait = job.Runs?.Waiting
  const current = job.Runs?.Current
  const limit = current ? current.Delay : dependencyWait_ms_max
  return wait && limit !== undefined ? wait.Since + limit : undefined
}

/**
 * Decides, for a new leader, what happens to a run whose wait for its dependencies ended while the cluster had no
 * leader. Unless it is missed, it gets a whole new wait, because its database may still be booting.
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
 * Decides the next step for the queued due time. `unready` are the dependencies that it would wait for. "drop" means
 * that it is missed: the current run would not have ended in time even if it had not started late.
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

  // The run stops waiting when the next one is due, because only one due time can be queued.
  const isNextRunDue = wallTime >= Next
  return isOverdue || isNextRunDue || unready.length === 0 ? "start" : "wait"
}

/**
 * Decides the next step for the current run. "renew" means that its task has no node yet, and is replaced by one with
 * the latest spec, which may fit on a node.
 */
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

  // A scheduled run that has not started is cancelled by a pause. It may wait for a node for days, and must not start
  // during the pause.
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
