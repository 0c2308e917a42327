import { type Instant, nanosToMillis, seconds } from "../../core/instant.ts"
import type { CheckTrend } from "../../core/model/check.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import { Timers } from "../../core/timers.ts"
import type { EngineCommand, EngineEvent, EngineReply } from "../engine/engine.ts"
import { checkResultOf } from "./check-result.ts"
import { RecentRuns } from "./recent-runs.ts"
import type { TaskController } from "./task-controller.ts"

interface Options {
  /** Sends a command to the engine, and returns its number. */
  readonly command: (command: EngineCommand) => number
  readonly changed: (controller: TaskController) => void
}

interface Watched {
  readonly controller: TaskController
  readonly runs: RecentRuns
  trend: CheckTrend | undefined
  /** The last reply that had a failed run. */
  failure?: Extract<EngineReply, { readonly op: "health" }>
  /** The number of the engine command that last asked for the container's health. */
  asked?: number
}

/** The number of runs between two polls. An engine keeps only the last five. */
const runsPerPoll = 3

const poll_ms_min = seconds(1)

/**
 * Counts the runs of a node's watching checks. The engine is polled, because its events show only failures in a row.
 */
export class CheckTrends {
  readonly #options: Options
  /** The watched tasks and their timers, both by task ID. */
  readonly #watched = new Map<string, Watched>()
  readonly #timers = new Timers()

  constructor(options: Options) {
    this.#options = options
  }

  /** Watches a task from its first result on. */
  note(now: Instant, controller: TaskController): void {
    const { taskId, status } = controller
    if (status.Check === undefined || this.#watched.has(taskId)) return
    this.#watched.set(taskId, { controller, runs: new RecentRuns(), trend: status.CheckTrend })
    this.#pollLater(now, controller)
  }

  /** The task's status with the trend of its check added, as it is reported. */
  statusOf({ taskId, status }: TaskController): TaskStatus {
    const { Check } = status
    const watched = this.#watched.get(taskId)
    if (Check === undefined || watched === undefined) return status

    // The engine keeps only five runs, so after five failures the time of the last pass comes from earlier polls.
    const PassedAt = Check.IsFailing && (Check.PassedAt ?? watched.runs.passedAt)
    return {
      ...status,
      ...(PassedAt && { Check: { ...Check, PassedAt } }),
      ...(watched.trend && { CheckTrend: watched.trend }),
    }
  }

  nextWake(): Instant | undefined {
    return this.#timers.next()
  }

  wake(now: Instant): void {
    for (const taskId of this.#timers.due(now)) {
      const watched = this.#watched.get(taskId)
      const { containerId, status, isRemoving } = watched?.controller ?? {}
      if (watched && containerId && status?.Check && !isRemoving)
        watched.asked = this.#options.command({ op: "health", containerId })
      else this.#watched.delete(taskId)
    }
  }

  answered(now: Instant, event: Extract<EngineEvent, { readonly type: "done" | "failed" }>): void {
    const watched = [...this.#watched.values()].find(({ asked }) => asked === event.command)
    if (watched === undefined) return
    const { controller, runs, trend } = watched
    this.#pollLater(now, controller)
    if (event.type !== "done" || event.reply.op !== "health" || event.reply.gap !== undefined) return

    const { reply } = event
    runs.add(reply.runs ?? [])
    if (reply.exitCode !== undefined) watched.failure = reply
    // No trend is reported while the check fails, because the leader takes the time of the task's last write for the
    // time at which the check began to fail.
    if (controller.status.Check?.IsFailing !== false) return

    const Rate = runs.rateAfter(
      trend?.Rate,
      () => checkResultOf(true, watched.failure ?? reply, controller.assignment).Reason ?? "",
    )
    if (Rate === trend?.Rate) return
    watched.trend = { Number: (trend?.Number ?? 0) + 1, ...(Rate && { Rate }) }
    this.#options.changed(controller)
  }

  #pollLater(now: Instant, { taskId, assignment }: TaskController): void {
    const interval_ms = nanosToMillis(assignment?.spec.ContainerSpec?.Healthcheck?.Interval ?? 0) || seconds(30)
    this.#timers.set(taskId, now + Math.max(poll_ms_min, runsPerPoll * interval_ms))
  }
}
