import type { ClockState } from "../../../core/clock.ts"
import type { Instant, Millis } from "../../../core/instant.ts"

/**
 * The smallest difference between the two clocks that counts as a step. Smaller ones are noise from reading one after
 * the other.
 */
const step_ms_min = 250

/** How often the clocks are read when nothing else reads them. */
const watch_ms = 1_000

/** The gap between two readings above which the process counts as having been paused. */
const pause_ms_min = 2_500

export type ClockEvent =
  /**
   * The wall clock was set, or the host was suspended: the monotonic clock stands still then. A negative `ms` means
   * that it was set back.
   */
  | { readonly type: "step"; readonly ms: Millis }
  /** The process did not run: it was stopped by a signal, its virtual machine was paused, or it was too busy. */
  | { readonly type: "pause"; readonly ms: Millis }

/** The two clocks of a real host: a monotonic one for deadlines, and the wall clock for timestamps and certificates. */
export class HostClock {
  readonly #readWall: () => Millis
  readonly #readMonotonic: () => Millis
  /** Added to the monotonic clock, so that it starts at the wall clock's time. */
  readonly #origin: Millis
  #last: Instant
  #state: ClockState = { wallOffset: 0, paused_ms: 0 }
  /**
   * The events that are not reported yet. Undefined while nobody watches, because a gap between readings means nothing
   * then.
   */
  #events: Array<ClockEvent> | undefined

  constructor(wall: () => Millis = () => Date.now(), monotonic: () => Millis = () => performance.now()) {
    this.#readWall = wall
    this.#readMonotonic = monotonic
    this.#last = wall()
    this.#origin = this.#last - monotonic()
  }

  /** Monotonic time. */
  readonly now = (): Instant => {
    let now = this.#monotonic()
    let offset = this.#readWall() - now
    if (Math.abs(offset - this.#state.wallOffset) > step_ms_min) {
      // The clocks are read again, because the process may have been interrupted between the two readings.
      now = this.#monotonic()
      offset = this.#readWall() - now
    }
    const gap = now - this.#last
    this.#last = now
    if (this.#events !== undefined && gap > pause_ms_min) {
      this.#state = { ...this.#state, paused_ms: this.#state.paused_ms + gap }
      this.#events.push({ type: "pause", ms: gap })
    }
    const step = offset - this.#state.wallOffset
    if (Math.abs(step) > step_ms_min) {
      // A step forward may be a suspension, during which no other node could reach this one.
      this.#state = { wallOffset: offset, paused_ms: this.#state.paused_ms + Math.max(0, step) }
      this.#events?.push({ type: "step", ms: step })
    }
    return now
  }

  /** The wall clock's time. It can go back. */
  readonly wall = (): Instant => this.now() + this.#state.wallOffset

  /** The clock's state at the last reading of `now`. */
  readonly state = (): ClockState => this.#state

  /** Reports steps and pauses within a second. Returns a function that stops watching. */
  watch(report: (event: ClockEvent) => void): () => void {
    this.now()
    const events: Array<ClockEvent> = []
    this.#events = events
    const timer = setInterval(() => {
      this.now()
      for (const event of events.splice(0)) report(event)
    }, watch_ms).unref()
    return () => {
      clearInterval(timer)
      this.#events = undefined
    }
  }

  #monotonic(): Instant {
    return Math.floor(this.#origin + this.#readMonotonic())
  }
}
