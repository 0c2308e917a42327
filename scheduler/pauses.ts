import { type Instant, minutes, seconds } from "../core/instant.ts"

/**
 * The length of the first pause. Each failure restarts the timers of all loops, so the pauses grow until those timers
 * can expire in between.
 */
const pause_ms_min = seconds(1)
const pause_ms_max = minutes(30)

/** The control loops that have failed an assertion, by name, and when they get another try. */
export class Pauses {
  readonly #until = new Map<string, Instant>()
  readonly #last_ms = new Map<string, number>()

  has(name: string): boolean {
    return this.#until.has(name)
  }

  add(now: Instant, names: ReadonlyArray<string>): void {
    for (const name of names) {
      const last_ms = this.#last_ms.get(name)
      const pause_ms = last_ms === undefined ? pause_ms_min : Math.min(2 * last_ms, pause_ms_max)
      this.#last_ms.set(name, pause_ms)
      this.#until.set(name, now + pause_ms)
    }
  }

  update(now: Instant): void {
    for (const [name, until] of this.#until) if (until <= now) this.#until.delete(name)
  }

  clear(): void {
    this.#until.clear()
    this.#last_ms.clear()
  }

  nextWake(): Instant | undefined {
    return this.#until.size === 0 ? undefined : Math.min(...this.#until.values())
  }
}
