import { earliest, type Instant, type Millis } from "../../../core/instant.ts"
import type { Task } from "../../../core/model/task.ts"
import { scan, type Work } from "../../../core/work.ts"
import type { HasConfirmed } from "../../confirmations.ts"
import type { CycleInput } from "../../loop.ts"
import { isDesiredRunning } from "../../tasks.ts"
import { successorOf } from "./second-chance.ts"

/** The tasks of an update that have neither survived their monitor period nor failed yet. */
export class Monitor {
  /** The monitored tasks by ID, with the time at which each was seen running. */
  readonly #tasks: Map<string, Instant | undefined>
  readonly #period: Millis
  /** The monitor period of the last batch once that has begun, and the tasks that came before it. */
  #lastBatch: { readonly period: Millis; readonly earlier: ReadonlySet<string> } | undefined
  readonly #createdAt: Instant
  #nextEnd: Instant | undefined
  /** Whether any task has survived, completed or failed yet, and so shown whether the spec works. */
  hasResult = false

  constructor(now: Instant, period: Millis, tasks: ReadonlyMap<string, Instant | undefined>) {
    this.#createdAt = now
    this.#period = period
    this.#tasks = new Map(tasks)
  }

  get isEmpty(): boolean {
    return this.#tasks.size === 0
  }

  has(taskId: string): boolean {
    return this.#tasks.has(taskId)
  }

  add(taskId: string): void {
    this.#tasks.set(taskId, undefined)
  }

  started(taskId: string, now: Instant): void {
    if (this.#tasks.has(taskId)) this.#tasks.set(taskId, now)
  }

  /** Gives the last batch its own period. A task that has already waited out the update's delay is not in that batch. */
  beginLastBatch(now: Instant, period: Millis, delay: Millis): void {
    if (this.#lastBatch || period === this.#period) return
    const earlier = [...this.#tasks].filter(([, startedAt = now]) => now - startedAt >= delay)
    this.#lastBatch = { period, earlier: new Set(earlier.map(([id]) => id)) }
  }

  #periodOf(taskId: string): Millis {
    return this.#lastBatch && !this.#lastBatch.earlier.has(taskId) ? this.#lastBatch.period : this.#period
  }

  /** Whether the task's monitor period has passed, by the leader's clock. */
  isPastPeriod(taskId: string, now: Instant): boolean {
    return now - (this.#tasks.get(taskId) ?? now) > this.#periodOf(taskId)
  }

  /**
   * Whether a task's monitor period ended under an earlier leader, to which its node may have confirmed its survival.
   */
  mayHaveSurvived(taskId: string): boolean {
    return this.isPastPeriod(taskId, this.#createdAt)
  }

  /** Stops monitoring a task that has survived, completed or failed. */
  conclude(taskId: string): void {
    this.#tasks.delete(taskId)
    this.hasResult = true
  }

  replace(taskId: string, next: Task | undefined): void {
    this.#tasks.delete(taskId)
    if (next && !this.has(next.ID)) this.add(next.ID)
  }

  /**
   * Stops monitoring the tasks whose nodes confirm that they have survived. A task that was given up is swapped for its
   * replacement.
   */
  *review({ tx, now }: CycleInput, hasConfirmed: HasConfirmed): Work<void> {
    this.#nextEnd = undefined
    yield* scan(this.#tasks, ([id, startedAt]) => {
      const task = tx.get("tasks", id)
      if (!task || !isDesiredRunning(task)) return this.replace(id, task && successorOf(tx, task))
      if (task.Status.State !== "running") return
      if (startedAt === undefined) this.#tasks.set(id, now)

      const end = (startedAt ?? now) + this.#periodOf(id)
      if (now < end) this.#nextEnd = earliest(this.#nextEnd, end)
      else if (hasConfirmed(task.NodeID ?? "", end)) this.conclude(id)
    })
  }

  nextWake(): Instant | undefined {
    return this.#nextEnd
  }
}
