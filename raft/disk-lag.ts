import type { Timing } from "./settings.ts"
import type { Index } from "./types.ts"

/** Entries up to `index` that a leader has appended, and that its own disk does not have yet. */
interface Unsaved {
  readonly index: Index
  readonly appendedAt: number
  /** When the followers had committed them by themselves. */
  committedAt: number | undefined
}

/** A leader's disk has stalled only if it takes so many times as long as those of a majority. */
const stall_factor = 10

/**
 * Compares a leader's disk with those of its followers. If they commit an entry without the leader, a majority has shown
 * that it can write, and how fast. If all disks are slow, another leader would be no better.
 */
export class DiskLag {
  /** The oldest first. */
  readonly #unsaved: Unsaved[] = []
  /** How many of them are committed. */
  #committed = 0

  /** A leader has asked its disk for the entries up to `index`. */
  appended(now: number, index: Index): void {
    this.#unsaved.push({ index, appendedAt: now, committedAt: undefined })
  }

  committed(now: number, commit: Index): void {
    let next = this.#unsaved[this.#committed]
    while (next !== undefined && next.index <= commit) {
      next.committedAt = now
      next = this.#unsaved[++this.#committed]
    }
  }

  saved(durable: Index): void {
    while (this.#unsaved[0] !== undefined && this.#unsaved[0].index <= durable) {
      this.#unsaved.shift()
      this.#committed = Math.max(0, this.#committed - 1)
    }
  }

  /** A new leadership begins. */
  clear(): void {
    this.#unsaved.length = 0
    this.#committed = 0
  }

  /** Whether the leader's disk is far behind those of a majority. */
  hasStalled(now: number, { election_ms_max }: Timing): boolean {
    const { appendedAt = now, committedAt } = this.#unsaved[0] ?? {}
    if (committedAt === undefined) return false
    // The followers may have been down or cut off for a long time, which says nothing about their disks.
    const followers_ms = Math.min(committedAt - appendedAt, 2 * election_ms_max)
    return now - appendedAt >= 2 * election_ms_max && now - committedAt >= (stall_factor - 1) * followers_ms
  }
}
