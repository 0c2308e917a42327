import * as Result from "effect/Result"
import { type NextDue, parseSchedule } from "../../core/cron.ts"
import { earliest, type Instant } from "../../core/instant.ts"
import { pauseOf } from "../../core/model/job-runs.ts"
import { hasTriggers, triggersOf } from "../../core/model/labels/values/triggers.ts"
import type { Service } from "../../core/model/service.ts"
import { Timers } from "../../core/timers.ts"
import { scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { type DueDecision, decideDueTimes, endOfWait, stepAfterOutage, stepOfQueued } from "./decisions.ts"
import { dueTimes, nextUnstarted, withStarted } from "./due-times.ts"
import { unreadyDependencies } from "./readiness.ts"
import { changeRuns, followRun, missRun, startRun } from "./runs.ts"

/** The cost of working out a due time, in the units of WorkMeter. */
const scheduleWork = 200

/**
 * Runs jobs on their schedules, and records the result of each run.
 *
 * - A due time is stored when it is queued, and leaves the queue in the transaction that creates its task. So no leader
 *   and no clock starts it again.
 * - A scheduled run waits for the job's dependencies, but not for long, and no later run is lost by that.
 * - A job has one run at a time. A run on a node that is cut off counts until the node reports it, or a user cancels it.
 * - A run is never repeated, because nobody knows how far it got.
 * - The times that pass while a schedule is paused are not made up.
 */
export class JobTimer implements ControlLoop {
  readonly name = "run jobs"
  /** The IDs of the jobs with triggers. */
  readonly #jobs = new Set<string>()
  readonly #timers = new Timers()
  /** The IDs of the jobs with a run that waits. Usually there are none. `#waitTimers` ends those waits. */
  readonly #waiting = new Set<string>()
  readonly #waitTimers = new Timers()

  nextWake(): Instant | undefined {
    return earliest(this.#timers.next(), this.#waitTimers.next())
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx, now, first, changes } = turn
    const toSchedule = new Set(this.#timers.due(now))
    const toFollow = new Set([...this.#waitTimers.due(now), ...this.#waiting])
    if (first) yield* scan(tx.all("services"), ({ ID, Spec }) => hasTriggers(Spec) && toSchedule.add(ID))

    yield* scan(changes, ({ table, id, before, after }) => {
      if (table === "services" && (this.#jobs.has(id) || (after && hasTriggers(after.Spec)))) toSchedule.add(id)
      if (this.#jobs.size === 0) return
      if (table === "tasks" && before && this.#jobs.has(before.ServiceID)) toFollow.add(before.ServiceID)
      if (table === "nodes" && before?.Status.State !== after?.Status.State)
        for (const job of this.#jobs) toFollow.add(job)
      // A step of the clock reschedules all jobs, because timers do not follow the wall clock.
      if (table === "clusters" && before?.ClockStepSum !== after?.ClockStepSum)
        for (const job of this.#jobs) toSchedule.add(job)
    })

    for (const id of new Set([...toSchedule, ...toFollow])) {
      yield toSchedule.has(id) ? scheduleWork : 1
      this.#visit(turn, id, toSchedule.has(id))
    }
  }

  #visit(turn: CycleInput, id: string, mayBeDue: boolean): void {
    const { tx, now } = turn
    const stored = tx.get("services", id)
    if (stored === undefined || !hasTriggers(stored.Spec)) {
      this.#jobs.delete(id)
      this.#timers.clear(id)
      this.#wakeAfterWait(turn, id, undefined)
      return
    }
    this.#jobs.add(id)

    const followed = followQueued(turn, followRun(turn, turn.first ? resumeWait(turn, stored) : stored))
    const job = mayBeDue ? followQueued(turn, keepSchedule(turn, followed)) : followed
    this.#wakeAfterWait(turn, id, endOfWait(job))
    if (!mayBeDue) return
    const next = job.Runs?.Next
    if (next === undefined) this.#timers.clear(id)
    else this.#timers.set(id, now + Math.ceil(next - tx.wallTime))
  }

  #wakeAfterWait({ tx, now }: CycleInput, id: string, end: Instant | undefined): void {
    if (end === undefined) {
      this.#waiting.delete(id)
      this.#waitTimers.clear(id)
      return
    }
    this.#waiting.add(id)
    this.#waitTimers.set(id, now + Math.ceil(end - tx.steadyTime))
  }
}

function resumeWait({ tx }: CycleInput, job: Service): Service {
  const step = stepAfterOutage(job, tx)
  const Due = job.Runs?.Queued
  if (step === "none" || Due === undefined) return job
  if (step === "wait again") return changeRuns(tx, job, { Waiting: undefined })
  return missRun(tx, changeRuns(tx, job, { Queued: undefined, Waiting: undefined }), Due, "outage")
}

function followQueued(turn: CycleInput, job: Service): Service {
  const { tx } = turn
  const Due = job.Runs?.Queued
  if (Due === undefined) return job

  const For = unreadyDependencies(tx, job)
  const now = Math.floor(tx.steadyTime)
  const Since = job.Runs?.Waiting?.Since ?? now
  const dequeue = (): Service => changeRuns(tx, job, { Queued: undefined, Waiting: undefined })
  switch (stepOfQueued(job, For, tx)) {
    case "none":
      return job
    case "wait":
      return changeRuns(tx, job, { Waiting: { Due, Since, For } })
    case "start":
      return startRun(turn, dequeue(), { Due, ...(now > Since && { Delay: now - Since }) })
    case "drop":
      return missRun(tx, dequeue(), Due, "overlap")
  }
}

function keepSchedule(turn: CycleInput, job: Service): Service {
  const { tx } = turn
  const { Cron, Timezone = "UTC" } = triggersOf(job.Spec)
  const nextDue = Cron === undefined || pauseOf(job) ? undefined : Result.getOrUndefined(parseSchedule(Cron, Timezone))
  if (nextDue === undefined)
    return changeRuns(tx, job, { Next: undefined, Queued: undefined, Waiting: undefined, Missed: undefined })

  const Schedule = `${Cron} ${Timezone}`
  const planned = job.Runs?.Schedule === Schedule ? job.Runs.Next : undefined
  const fired = planned === undefined ? job : fire(turn, job, nextDue, planned)
  const upcoming = nextUnstarted(nextDue, fired.Runs?.Started ?? [], tx.wallTime)
  // The planned time is kept if it is earlier, since a time that daylight saving has put off is found only from before
  // the change.
  const Next = planned !== undefined && planned > tx.wallTime ? Math.min(planned, upcoming) : upcoming
  return changeRuns(tx, fired, { Schedule, Next })
}

function fire(turn: CycleInput, job: Service, nextDue: NextDue, planned: Instant): Service {
  const times = dueTimes(nextDue, job.Runs?.Started ?? [], planned, turn.tx.wallTime)
  return decideDueTimes(job, times).reduce((changed, decision) => applyDecision(turn, changed, nextDue, decision), job)
}

function applyDecision(turn: CycleInput, job: Service, nextDue: NextDue, { due, action }: DueDecision): Service {
  const { tx } = turn
  if (action === "overlap" || action === "outage") return missRun(tx, job, due, action)

  const Started = withStarted(nextDue, job.Runs?.Started ?? [], due)
  const Waiting = action === "defer" ? { Due: due, Since: Math.floor(tx.steadyTime), For: [] } : undefined
  return changeRuns(tx, job, { Started, Queued: due, Waiting })
}
