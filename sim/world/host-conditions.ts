import type { ClockState } from "../../core/clock.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { type DiskReport, slowFlush_ms } from "../../core/model/node.ts"
import { type DiskConditions, goodDisk } from "../disk/disk.ts"
import type { EventQueue } from "../time/event-queue.ts"

/** How a host's disk differs from a good one. */
export interface DiskFaults {
  /** The time that each fsync takes. */
  readonly fsync_ms?: Millis
  /** Every write fails. */
  readonly full?: boolean
  /** A crash keeps some of the writes in progress, instead of none. */
  readonly torn?: boolean
}

/** The faults of a host that last: a frozen daemon, a wrong clock, a bad disk, a slow CPU. */
export class HostConditions {
  disk: DiskFaults = {}
  /** Microseconds of virtual time for each unit of a manager's work. */
  work_us = 0
  /** The longest step that was charged. */
  longestStep_ms: Millis = 0
  /** While the daemon is busy: until when, and the inputs that wait for it. */
  #busy: { until: Instant; readonly waiting: Array<() => void> } | undefined
  #clock: ClockState = { wallOffset: 0, paused_ms: 0 }
  /** While the daemon is frozen: since when, and the inputs that wait for it. */
  #frozen: { readonly since: Instant; readonly waiting: Array<() => void> } | undefined

  #slackUntil: Instant = 0

  get isFrozen(): boolean {
    return this.#frozen !== undefined
  }

  readonly clock = (): ClockState => this.#clock

  get diskConditions(): DiskConditions {
    const { fsync_ms, torn } = this.disk
    const speed = fsync_ms === undefined ? {} : { fsync_ms_min: fsync_ms, fsync_ms_max: fsync_ms }
    return { ...goodDisk, ...speed, torn: torn ? 1 : 0 }
  }

  /** What a real daemon would find out about this disk. */
  get diskReport(): DiskReport | undefined {
    const { full, fsync_ms = 0 } = this.disk
    if (full) return { State: "full" }
    return fsync_ms >= slowFlush_ms ? { State: "slow", FlushMillis: Math.round(fsync_ms) } : undefined
  }

  /** Hands something to the daemon: now, or when it is thawed and has finished its work. */
  readonly deliver = (act: () => void): void => {
    if (this.#frozen) this.#frozen.waiting.push(act)
    else if (this.#busy) this.#busy.waiting.push(act)
    else act()
  }

  /** Charges the daemon for units of work. It does nothing else for as long as those take. */
  charge(units: number, queue: EventQueue): void {
    const took_ms = (units * this.work_us) / 1_000
    this.longestStep_ms = Math.max(this.longestStep_ms, took_ms)
    if (this.#busy) this.#busy.until += took_ms
    // The clock counts whole milliseconds.
    if (this.#busy || took_ms < 1) return
    const busy = { until: queue.now + took_ms, waiting: [] as (() => void)[] }
    this.#busy = busy
    const end = (): void => {
      if (this.#busy !== busy) return
      if (queue.now < busy.until) {
        queue.at(busy.until, end)
        return
      }
      this.#busy = undefined
      for (const act of busy.waiting) this.deliver(act)
    }
    queue.at(busy.until, end)
  }

  freeze(now: Instant): void {
    this.#frozen ??= { since: now, waiting: [] }
  }

  thaw(now: Instant): void {
    const frozen = this.#frozen
    if (frozen === undefined) return
    this.#frozen = undefined
    this.#clock = { ...this.#clock, paused_ms: this.#clock.paused_ms + now - frozen.since }
    for (const act of frozen.waiting) this.deliver(act)
  }

  /** Sets the wall clock forward or back. A real daemon cannot tell a step forward from a suspension. */
  stepClock(step_ms: Millis): void {
    const { wallOffset, paused_ms } = this.#clock
    this.#clock = { ...this.#clock, wallOffset: wallOffset + step_ms, paused_ms: paused_ms + Math.max(0, step_ms) }
  }

  /** Makes heartbeats and passing health checks rarer, for the quiet time that ends at `until`. */
  setSlack(heartbeatSlack_ms: Millis, until: Instant): void {
    this.#clock = { ...this.#clock, heartbeatSlack_ms }
    this.#slackUntil = until
  }

  /** When to repeat a health check that has passed, and is due at `due`. */
  readonly postponeCheck = (due: Instant): Instant =>
    Math.max(due, Math.min(due + (this.#clock.heartbeatSlack_ms ?? 0), this.#slackUntil))

  /** Drops all that waited for the daemon, which has crashed. The clock and the disk stay as they are. */
  crash(): void {
    this.#busy = undefined
    this.#frozen = undefined
  }
}
