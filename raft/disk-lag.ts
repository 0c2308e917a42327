import type { Timing } from "./settings.ts"
import type { Index } from "./types.ts"

/** Entries up to `index` that a leader has appended, and that its own disk does not have yet. */
interface Unsaved {
  readonly index: Index
  readonly appendedAt: number
  /** When a quorum that does not include the leader had saved these entries. Undefined until then. */
  replicatedAt: number | undefined
}

/** How many times as long as the disks of a majority a leader's disk must take before it counts as stalled. */
const stall_factor = 10

/**
 * Compares a leader's disk with those of its followers. If a majority has an entry before the leader, it has shown
 * that it can write, and how fast. If all disks are slow, another leader would be no better.
 */
export class DiskLag {
  /** The appends that the leader's disk has yet to save, oldest first. */
  readonly #unsaved: Unsaved[] = []
  /** How many of the unsaved appends a quorum already has. */
  #replicated = 0

  /** Records that the leader has begun to save the entries up to `index`. */
  appended(now: number, index: Index): void {
    this.#unsaved.push({ index, appendedAt: now, replicatedAt: undefined })
  }

  replicated(now: number, index: Index): void {
    let next = this.#unsaved[this.#replicated]
    while (next !== undefined && next.index <= index) {
      next.replicatedAt = now
      next = this.#unsaved[++this.#replicated]
    }
  }

  saved(durable: Index): void {
    while (this.#unsaved[0] !== undefined && this.#unsaved[0].index <= durable) {
      this.#unsaved.shift()
      this.#replicated = Math.max(0, this.#replicated - 1)
    }
  }

  /** Forgets all appends, when the member becomes leader. */
  clear(): void {
    this.#unsaved.length = 0
    this.#replicated = 0
  }

  /** Whether the leader's disk is far behind those of a majority. */
  hasStalled(now: number, { election_ms_max }: Timing): boolean {
    const { appendedAt = now, replicatedAt } = this.#unsaved[0] ?? {}
    if (replicatedAt === undefined) return false
    // The followers may have been down or cut off for a long time, which says nothing about their disks.
    const followers_ms = Math.min(replicatedAt - appendedAt, 2 * election_ms_max)
    return now - appendedAt >= 2 * election_ms_max && now - replicatedAt >= (stall_factor - 1) * followers_ms
  }
}
