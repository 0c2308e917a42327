import type { EventQueue, ScheduledEvent } from "./event-queue.ts"

/**
 * The wake-up timer of one state machine. Most messages postpone the wake-up, so the scheduled event stays and, if it
 * comes too early, is scheduled again. Moving it each time would fill the queue with cancelled events.
 */
export class WakeTimer {
  readonly #queue: EventQueue
  readonly #wake: () => void
  #wanted: number | undefined
  #alarm: ScheduledEvent | undefined

  constructor(queue: EventQueue, wake: () => void) {
    this.#queue = queue
    this.#wake = wake
  }

  /** Sets the time of the next wake-up, in place of the previous one. Undefined means no wake-up. */
  set(at: number | undefined): void {
    this.#wanted = at
    if (at === undefined || (this.#alarm !== undefined && this.#alarm.at <= at)) return
    if (this.#alarm !== undefined) this.#queue.cancel(this.#alarm)
    this.#alarm = this.#queue.at(at, this.#ring)
  }

  stop(): void {
    this.#wanted = undefined
    if (this.#alarm !== undefined) this.#queue.cancel(this.#alarm)
    this.#alarm = undefined
  }

  readonly #ring = (): void => {
    this.#alarm = undefined
    const wanted = this.#wanted
    if (wanted === undefined) return
    if (wanted > this.#queue.now) this.set(wanted)
    else {
      this.#wanted = undefined
      this.#wake()
    }
  }
}
