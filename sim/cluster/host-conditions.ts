import type { ClockState } from "../../core/clock.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { type DiskConditions, goodDisk } from "../disk/disk.ts"

/** How a host's disk differs from a good one. */
export interface DiskFaults {
  /** The time that each fsync takes. */
  readonly fsync_ms?: Millis
  /** Every write fails. */
  readonly full?: boolean
  /** A crash keeps a part of the writes that were under way, instead of none. */
  readonly torn?: boolean
}

/** The faults of a host that last: a frozen daemon, a wrong clock, a bad disk. */
export class HostConditions {
  disk: DiskFaults = {}
  #clock: ClockState = { wallOffset: 0, paused_ms: 0 }
  /** While the daemon is frozen: since when, and what waits for it. */
  #frozen: { readonly since: Instant; readonly waiting: Array<() => void> } | undefined

  get isFrozen(): boolean {
    return this.#frozen !== undefined
  }

  readonly clock = (): ClockState => this.#clock

  get diskConditions(): DiskConditions {
    const { fsync_ms, torn } = this.disk
    const speed = fsync_ms === undefined ? {} : { fsync_ms_min: fsync_ms, fsync_ms_max: fsync_ms }
    return { ...goodDisk, ...speed, torn: torn ? 1 : 0 }
  }

  /** Hands something to the daemon: now, or when it is thawed. */
  readonly deliver = (act: () => void): void => {
    if (this.#frozen) this.#frozen.waiting.push(act)
    else act()
  }

  freeze(now: Instant): void {
    this.#frozen ??= { since: now, waiting: [] }
  }

  thaw(now: Instant): void {
    const frozen = this.#frozen
    if (frozen === undefined) return
    this.#frozen = undefined
    this.#clock = { ...this.#clock, paused_ms: this.#clock.paused_ms + now - frozen.since }
    for (const act of frozen.waiting) act()
  }

  /** Sets the wall clock forward or back. A real daemon cannot tell a step forward from a suspension. */
  stepClock(step_ms: Millis): void {
    const { wallOffset, paused_ms } = this.#clock
    this.#clock = { wallOffset: wallOffset + step_ms, paused_ms: paused_ms + Math.max(0, step_ms) }
  }

  /** The daemon is gone, with all that waited for it. The clock and the disk stay as they are. */
  crash(): void {
    this.#frozen = undefined
  }
}
