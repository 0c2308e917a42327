import type { Instant, Millis } from "../../core/instant.ts"
import type { AppRequest } from "../docker/http/request.ts"
import type { EventQueue, ScheduledEvent } from "../time/event-queue.ts"
import { causeOfFailure, exchange, type OnEnd } from "./exchange.ts"
import type { Stream, StreamListener } from "./stream.ts"
import { Tally } from "./tally.ts"

/** The most requests per second. The clock counts whole milliseconds. */
export const rate_max = 1_000

/** Repeats a request at a steady rate. Each has its own connection, is not retried, and does not wait for earlier ones. */
export class Load {
  readonly tally: Tally
  readonly #queue: EventQueue
  readonly #connect: (listener: StreamListener) => Stream
  readonly #request: AppRequest
  readonly #onEnd: OnEnd
  readonly #interval_ms: Millis
  readonly #startedAt: Instant
  #next: ScheduledEvent | undefined
  #open = 0

  constructor(
    queue: EventQueue,
    connect: (listener: StreamListener) => Stream,
    request: AppRequest,
    rate: number,
    onEnd: OnEnd,
  ) {
    this.#onEnd = onEnd
    this.#queue = queue
    this.#connect = connect
    this.#request = request
    // The rate is capped here too, because a damaged recording must not stop the clock.
    this.#interval_ms = Math.max(1_000 / rate, 1_000 / rate_max)
    this.#startedAt = queue.now
    this.tally = new Tally(this.#interval_ms)
    this.#send(0)
  }

  /** Whether every request so far has ended. */
  get isIdle(): boolean {
    return this.#open === 0
  }

  stop(): void {
    if (this.#next) this.#queue.cancel(this.#next)
  }

  #send(number: number): void {
    this.#next = this.#queue.at(this.#startedAt + (number + 1) * this.#interval_ms, () => this.#send(number + 1))

    this.#open++
    const stream = exchange(this.#connect, this.#request, (result, attempt) => {
      this.#open--
      const cause = causeOfFailure(result)
      if (cause === undefined) this.tally.addGood()
      else this.tally.addFailed(number, cause)
      this.#onEnd(result, attempt, this.#request)
      // The stream is closed in a later event, because the server is still in the middle of its write.
      this.#queue.after(0, () => stream.close())
    })
  }
}
