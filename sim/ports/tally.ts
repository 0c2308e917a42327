import type { Millis } from "../../core/instant.ts"

/** The requests of steady traffic that have ended. */
export interface TrafficReport {
  /** Requests that got a whole response in time, with a status below 400. */
  readonly good: number
  readonly failed: number
  /** The longest time in which every request that was sent failed. */
  readonly longestOutage_ms: Millis
  /** The failed requests by cause, such as `{ ECONNREFUSED: 52, "HTTP 502": 3 }`. */
  readonly failures: Readonly<Record<string, number>>
}

/** Counts the results of evenly spaced requests, which may end in any order. */
export class Tally {
  readonly #interval_ms: Millis
  readonly #failures: Record<string, number> = {}
  /** The length of each series of failed requests, stored under the numbers of its first and its last request. */
  readonly #series = new Map<number, number>()
  #longest = 0
  #good = 0
  #failed = 0

  constructor(interval_ms: Millis) {
    this.#interval_ms = interval_ms
  }

  addGood(): void {
    this.#good++
  }

  addFailed(number: number, cause: string): void {
    this.#failed++
    this.#failures[cause] = (this.#failures[cause] ?? 0) + 1

    const before = this.#series.get(number - 1) ?? 0
    const after = this.#series.get(number + 1) ?? 0
    const length = before + 1 + after
    this.#series.delete(number - 1)
    this.#series.delete(number + 1)
    this.#series.set(number - before, length).set(number + after, length)
    this.#longest = Math.max(this.#longest, length)
  }

  report(): TrafficReport {
    return {
      good: this.#good,
      failed: this.#failed,
      longestOutage_ms: Math.round(this.#longest * this.#interval_ms),
      failures: { ...this.#failures },
    }
  }
}
