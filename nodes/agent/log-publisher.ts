import { batchesOf, jsonBytes } from "../../core/batches.ts"
import { earliest, type Instant, type Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { EngineCommand, EngineEvent } from "../engine/engine.ts"
import type { LogAck, LogBatch, LogBatchMessage, LogOptions, LogOrder } from "../protocol/log-broker.ts"
import { type LogEntry, logEntry_bytes, sizeOf } from "../protocol/log-entry.ts"
import { LogSource } from "./log-source.ts"

/** A subscription expires if it is not renewed within this time. */
const lease_ms: Millis = 10_000
const resend_ms: Millis = 1_000
/** The longest wait before a batch is resent. A reader may give up on a node that has sent nothing for 10 s. */
const resendMax_ms: Millis = 8_000

interface Subscription {
  readonly id: string
  reader: string
  readonly options: LogOptions
  readonly sources: Map<string, LogSource>
  expires: Instant
  batch: LogBatch | undefined
  resendAt: Instant | undefined
  resendAfter_ms: Millis
  /** A batch is due even without entries, because the reader waits for a sign that the subscription is alive. */
  owesBatch?: boolean
}

/** What the publisher needs of the agent. */
export interface LogPublisherOptions {
  /** Returns a unique ID for this run of the agent, so that batch IDs are not reused after a restart. */
  readonly newLife: () => string
  /** Sends a command to the engine, and returns its number. */
  readonly command: (command: EngineCommand) => number
  readonly hasEngine: () => boolean
  /** The container of a task; "none" when it has ended without one; undefined while it may still get one. */
  readonly containerOf: (taskId: string) => string | "none" | undefined
}

/** The agent's end of the subscriptions to logs (nodes/protocol/log-broker.ts). */
export class LogPublisher {
  readonly #around: LogPublisherOptions
  readonly #subscriptions = new Map<string, Subscription>()
  readonly #byCommand = new Map<number, LogSource>()
  readonly #refusals: Array<LogBatchMessage> = []
  #batches = 0
  #life: string | undefined

  constructor(around: LogPublisherOptions) {
    this.#around = around
  }

  receive(now: Instant, order: LogOrder): void {
    if (order.type === "logs") this.#order(now, order)
    else if (order.type === "logs-end") this.#end(order.id)
    else if (order.ack.removed) this.#keep(now, order.id, order.ack.removed)
    else this.#acked(order.id, order.ack)
  }

  /**
   * Extends the subscriptions when a new session begins, because without a session no leader could renew them or pass
   * their batches on.
   */
  restart(now: Instant): void {
    for (const subscription of this.#subscriptions.values()) {
      subscription.expires = now + lease_ms
      subscription.resendAt = undefined
      subscription.resendAfter_ms = resend_ms
    }
  }

  entries(command: number, entries: ReadonlyArray<LogEntry>): void {
    const source = this.#byCommand.get(command)
    source?.take(entries)
    // The stream is paused here, and not in this class's `take`, which is not called while the agent has no session.
    if (source && source.bytes >= limits.gatheredLogBytes) this.#pause(source, true)
  }

  /** An engine command finished or failed. Returns whether it was a log command. */
  done(now: Instant, event: Extract<EngineEvent, { readonly type: "done" | "failed" }>): boolean {
    const { command } = event
    const source = this.#byCommand.get(command)
    if (source === undefined) return false
    this.#byCommand.delete(command)

    if (event.type === "failed") source.fail(now, event.error)
    else if (event.reply.op === "logs" && event.reply.isCut) source.command = undefined
    else source.end()
    return true
  }

  /** Returns the messages that are due now. */
  take(now: Instant): ReadonlyArray<LogBatchMessage> {
    const messages = this.#refusals.splice(0)
    if (this.#subscriptions.size === 0) return messages
    for (const subscription of [...this.#subscriptions.values()]) {
      if (now >= subscription.expires) {
        this.#end(subscription.id)
        continue
      }
      for (const source of subscription.sources.values()) this.#feed(now, source)
      const batch = this.#due(now, subscription)
      if (batch) messages.push({ type: "log-batch", id: subscription.id, reader: subscription.reader, batch })
    }
    return messages
  }

  nextWake(): Instant | undefined {
    let next: Instant | undefined
    for (const { expires, resendAt } of this.#subscriptions.values()) next = earliest(earliest(next, expires), resendAt)
    return next
  }

  #order(now: Instant, order: Extract<LogOrder, { readonly type: "logs" }>): void {
    const { id, reader, tasks, options } = order
    let subscription = this.#subscriptions.get(id)
    if (subscription === undefined) {
      if (this.#subscriptions.size >= limits.logReaders) {
        this.#refuse(now, order)
        return
      }
      const fresh = { id, reader, options, sources: new Map<string, LogSource>(), expires: 0 }
      subscription = { ...fresh, batch: undefined, resendAt: undefined, resendAfter_ms: resend_ms }
      this.#subscriptions.set(id, subscription)
    } else if (!options.follow && tasks.length > 0 && this.#around.hasEngine()) {
      // An empty batch is sent as a sign of life. The engine may search a large log for minutes, and after such a
      // silence the reader would take one late heartbeat for an outage.
      subscription.owesBatch = true
    }
    subscription.expires = now + lease_ms
    subscription.reader = reader
    for (const { taskId, read } of tasks) {
      if (!subscription.sources.has(taskId)) {
        subscription.sources.set(taskId, new LogSource(taskId, subscription.options, read))
      }
    }
  }

  /**
   * Refuses a subscription by reporting that lines are missing, because the reader would otherwise wait for ever. A
   * reader that follows the log may wait for its turn.
   */
  #refuse(now: Instant, { id, reader, tasks, options }: Extract<LogOrder, { readonly type: "logs" }>): void {
    if (options.follow) return
    const parts = tasks.flatMap(({ taskId, read }) => {
      const source = new LogSource(taskId, options, read)
      source.fail(now, `${limits.logReaders} clients are reading logs from this node already`)
      return source.part(limits.logBatchBytes) ?? []
    })
    for (const some of batchesOf(parts, limits.logBatchBytes, jsonBytes))
      this.#refusals.push({ type: "log-batch", id, reader, batch: this.#newBatch(some) })
  }

  #newBatch(parts: LogBatch["parts"]): LogBatch {
    this.#life ??= this.#around.newLife()
    return { batchId: `${this.#life}.${++this.#batches}`, parts }
  }

  /** Renews a subscription for tasks that the leader no longer knows. */
  #keep(now: Instant, id: string, removed: ReadonlyArray<string>): void {
    const subscription = this.#subscriptions.get(id)
    if (subscription === undefined) return
    this.#order(now, { ...subscription, type: "logs", tasks: removed.map((taskId) => ({ taskId })) })
    for (const taskId of removed) subscription.sources.get(taskId)?.noteRemoval()
    subscription.owesBatch = true
  }

  #pause(source: LogSource, isPaused: boolean): void {
    if (source.command === undefined || source.isPaused === isPaused) return
    source.isPaused = isPaused
    this.#around.command({ op: "logs-pause", command: source.command, isPaused })
  }

  /** Resumes or opens the engine's stream once half of the buffer is free. */
  #feed(now: Instant, source: LogSource): void {
    if (source.bytes > limits.gatheredLogBytes / 2) return
    this.#pause(source, false)
    if (!source.wantsEngine) return

    const container = this.#around.containerOf(source.taskId)
    if (container === undefined && source.awaitsContainer) return
    if (container === undefined || container === "none") {
      source.fail(now, "no such container")
      return
    }

    const number = this.#around.command(source.open(container))
    source.command = number
    this.#byCommand.set(number, source)
  }

  #due(now: Instant, subscription: Subscription): LogBatch | undefined {
    if (subscription.batch === undefined) {
      let room: number = limits.logBatchBytes
      const parts = []
      for (const source of subscription.sources.values()) {
        const part = room > 0 ? source.part(room) : undefined
        if (part === undefined) continue
        parts.push(part)
        room -= part.entries.reduce((sum, entry) => sum + sizeOf(entry), logEntry_bytes)
      }
      if (parts.length === 0 && !subscription.owesBatch) return undefined
      subscription.owesBatch = false
      subscription.batch = this.#newBatch(parts)
      subscription.resendAfter_ms = resend_ms
    } else if (subscription.resendAt !== undefined && now < subscription.resendAt) return undefined
    subscription.resendAt = now + subscription.resendAfter_ms
    subscription.resendAfter_ms = Math.min(2 * subscription.resendAfter_ms, resendMax_ms)
    return subscription.batch
  }

  #acked(id: string, ack: LogAck): void {
    const subscription = this.#subscriptions.get(id)
    if (subscription?.batch === undefined || subscription.batch.batchId !== ack.batchId) return
    const parts = subscription.batch.parts
    subscription.batch = undefined
    subscription.resendAt = undefined
    const resume = new Map(ack.resume.map(({ taskId, position }) => [taskId, { position }]))
    for (const { taskId } of parts) {
      const source = subscription.sources.get(taskId)
      const elsewhere = resume.get(taskId)
      if (elsewhere) this.#stop(source?.restart(elsewhere.position))
      else source?.confirm()

      // A task with more to send goes last, or a busy one would keep the others waiting for ever.
      if (source?.bytes && subscription.options.follow) {
        subscription.sources.delete(taskId)
        subscription.sources.set(taskId, source)
      }
    }
  }

  #end(id: string): void {
    const subscription = this.#subscriptions.get(id)
    this.#subscriptions.delete(id)
    for (const source of subscription?.sources.values() ?? []) this.#stop(source.command)
  }

  #stop(command: number | undefined): void {
    if (command === undefined) return
    this.#byCommand.delete(command)
    this.#around.command({ op: "logs-stop", command })
  }
}
