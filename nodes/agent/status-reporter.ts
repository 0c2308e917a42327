import { batchesOf, jsonBytes } from "../../core/batches.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { statusText_max, type TaskStatus } from "../../core/model/task.ts"
import { stateRank } from "../../core/model/task-state.ts"
import { shortened } from "../../core/shown-text.ts"
import type { AgentMessage, TaskReport } from "../protocol/dispatcher.ts"
import { displayable, refusalOfMessage } from "./sendable.ts"
import type { AgentTiming } from "./timing.ts"

const manyTasks = 5

type Statuses = Extract<AgentMessage, { readonly type: "statuses" }>

interface Batch {
  readonly message: Statuses
  resendAt: Instant
  timeout: Millis
}

/**
 * Reports the latest status of each task to the leader. One batch is in flight at a time, and is resent until
 * confirmed.
 */
export class StatusReporter {
  readonly #timing: AgentTiming
  readonly #news = new Map<string, TaskStatus>()
  readonly #withheld = new Map<string, { readonly status: TaskStatus; readonly reason: string }>()
  #batch: Batch | undefined
  #number = 0
  /** The tasks that had an unconfirmed status at the last `mark`, until a later batch has delivered it. */
  #marked: { readonly tasks: Set<string>; readonly batch: number } | undefined
  /** When the last batch of this session was first sent. */
  #sentAt: Instant | undefined
  /**
   * The service of each task whose container is being created or started. A health check can make that last minutes.
   */
  readonly #starting = new Map<string, string>()
  /**
   * Whether the next batch may wait for `gatherWhileStarting`: all statuses since the last batch are of services that
   * start many tasks here, and no task has ended.
   */
  #mayWait = true

  constructor(timing: AgentTiming) {
    this.#timing = timing
  }

  put(taskId: string, status: TaskStatus, serviceId = ""): void {
    this.#news.set(taskId, fitting(status))
    this.#withheld.delete(taskId)
    if (status.State === "preparing" || status.State === "starting") this.#starting.set(taskId, serviceId)
    else this.#starting.delete(taskId)
    this.#mayWait &&= stateRank(status.State) <= stateRank("running") && this.#startsManyTasks(serviceId)
  }

  #startsManyTasks(serviceId: string): boolean {
    let count = 0
    for (const id of this.#starting.values()) if (id === serviceId && ++count === manyTasks) return true
    return false
  }

  /** Whether a status of the task is not confirmed yet. */
  has(taskId: string): boolean {
    return this.#news.has(taskId) || this.#withheld.has(taskId)
  }

  /**
   * Returns a function that tells whether the statuses that are unconfirmed now, or later ones of their tasks, have
   * been confirmed. Waiting for an empty queue would not do, because a busy node always has further statuses.
   */
  mark(): () => boolean {
    const marked = { tasks: new Set([...this.#news.keys(), ...this.#withheld.keys()]), batch: this.#number }
    this.#marked = marked
    return () => ![...marked.tasks].some((taskId) => this.has(taskId))
  }

  /** Why a status cannot be sent. */
  get unsent(): string | undefined {
    const [first] = this.#withheld.values()
    return first?.reason
  }

  forget(taskId: string): void {
    this.#news.delete(taskId)
    this.#withheld.delete(taskId)
    this.#starting.delete(taskId)
  }

  /** Starts a new session. The batch in flight is dropped, and its statuses are sent again. */
  restart(): void {
    this.#batch = undefined
    this.#sentAt = undefined
    for (const [taskId, { status }] of this.#withheld) this.#news.set(taskId, status)
    this.#withheld.clear()
  }

  confirmed(batch: number): void {
    const sent = this.#batch?.message
    if (sent === undefined || sent.batch !== batch) return
    this.#batch = undefined
    if (this.#marked && batch > this.#marked.batch)
      for (const { taskId } of sent.statuses) this.#marked.tasks.delete(taskId)
    for (const { taskId, status } of sent.statuses) if (this.#news.get(taskId) === status) this.#news.delete(taskId)
  }

  /** Returns the message that is due now, if any. `isLocal`: this node leads, so the limits of a link do not apply. */
  take(now: Instant, session: string, isLocal = false): AgentMessage | undefined {
    const batch = this.#batch ?? this.#newBatch(now, session, isLocal)
    if (batch === undefined) return undefined
    if (batch === this.#batch) {
      if (now < batch.resendAt) return undefined
      batch.timeout = Math.min(batch.timeout * 2, this.#timing.resendMax)
    }
    batch.resendAt = now + batch.timeout
    this.#batch = batch
    return batch.message
  }

  nextWake(): Instant | undefined {
    if (this.#batch !== undefined) return this.#batch.resendAt
    return this.#news.size === 0 ? undefined : this.#nextAt
  }

  /** The earliest time for the next batch. After an idle period, a batch is sent at once. */
  get #nextAt(): Instant {
    if (this.#sentAt === undefined) return 0
    const { gather, gatherWhileStarting = gather } = this.#timing
    return this.#sentAt + (this.#mayWait ? gatherWhileStarting : gather)
  }

  #newBatch(now: Instant, session: string, isLocal: boolean): Batch | undefined {
    if (this.#news.size === 0 || now < this.#nextAt) return undefined
    this.#sentAt = now
    const all = Array.from(this.#news, ([taskId, status]) => ({ taskId, status })).slice(0, limits.statusesPerBatch)
    let message: Statuses = { type: "statuses", session, batch: ++this.#number, statuses: all }
    if (!isLocal && refusalOfMessage(message) !== undefined) {
      const [statuses = []] = batchesOf(this.#acceptedIn(message), limits.reportBatchBytes, jsonBytes)
      message = { ...message, statuses }
    }
    if (message.statuses.length === this.#news.size) this.#mayWait = true
    return { message, resendAt: now, timeout: this.#timing.resend }
  }

  /** Cuts the statuses that a manager would refuse, and withholds those for which that is not enough. */
  *#acceptedIn(message: Statuses): Generator<TaskReport> {
    for (const report of message.statuses) {
      const { taskId } = report
      const refusalOf = (status: TaskStatus) => refusalOfMessage({ ...message, statuses: [{ taskId, status }] })
      const status = refusalOf(report.status) ? displayable(report.status) : report.status
      const reason = refusalOf(status)
      if (reason === undefined) {
        this.#news.set(taskId, status)
        yield { taskId, status }
      } else {
        this.#news.delete(taskId)
        this.#withheld.set(taskId, { status, reason: `task ${taskId}: ${reason}` })
      }
    }
  }
}

/** Truncates a status to the length that managers accept. An engine's error can have any length. */
function fitting(status: TaskStatus): TaskStatus {
  const { Err = "", Message = "" } = status
  if (Err.length <= statusText_max && Message.length <= statusText_max) return status
  return {
    ...status,
    ...(status.Err !== undefined && { Err: shortened(Err, statusText_max) }),
    ...(status.Message !== undefined && { Message: shortened(Message, statusText_max) }),
  }
}
