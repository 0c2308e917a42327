import { type Instant, type Millis, minutes, seconds } from "../../core/instant.ts"
import type { EventQueue, ScheduledEvent } from "../time/event-queue.ts"
import type { Host } from "./host.ts"

/**
 * The time that is added to the intervals of heartbeats and passing health checks. They are nearly all that a quiet
 * cluster does.
 */
const slack_ms = minutes(10)

/** Exact time at the start, in which the cluster notices earlier faults as quickly as ever. */
const leadIn_ms = minutes(1)

/** Exact time at the end, after which every timeout is as usual again. */
const leadOut_ms = seconds(30)

/** Makes heartbeats rare during `skip`. The clock does not jump, so every other timer fires at its time. */
export class QuietTime {
  readonly #queue: EventQueue
  readonly #hosts: ReadonlyArray<Host>
  #events: ReadonlyArray<ScheduledEvent> = []
  #until: Instant = Number.NEGATIVE_INFINITY
  #slack_ms: Millis = 0

  /** `hosts`: the world's own list, which changes. */
  constructor(queue: EventQueue, hosts: ReadonlyArray<Host>) {
    this.#queue = queue
    this.#hosts = hosts
  }

  /** Makes the next `span_ms` quiet. This replaces an earlier span. */
  begin(span_ms: Millis): void {
    this.#until = this.#queue.now + span_ms - leadOut_ms
    this.interrupt()
  }

  /** Returns to exact time for a while, because something happens to a host or a link. */
  interrupt(): void {
    const queue = this.#queue
    for (const event of this.#events) queue.cancel(event)
    this.#events = []
    this.#setSlack(0)
    const from = queue.now + leadIn_ms
    if (this.#until - from < slack_ms) return
    this.#events = [queue.at(from, () => this.#setSlack(slack_ms)), queue.at(this.#until, () => this.#setSlack(0))]
  }

  #setSlack(ms: Millis): void {
    if (ms === this.#slack_ms) return
    this.#slack_ms = ms
    for (const host of this.#hosts) {
      host.conditions.setSlack(ms, this.#until)
      if (host.running) host.conditions.deliver(() => host.node?.runtime.wake())
    }
  }
}
