import type { Instant } from "../../../core/instant.ts"

/** The longest timeout that Node supports. A longer one would fire at once, so the alarm waits in steps. */
const timeout_ms_max = 2 ** 31 - 1

/** A timer that fires once, at the time set last and never early, however inexact Node's timers are. */
export class Alarm {
  readonly #now: () => Instant
  readonly #callback: () => void
  #at: Instant | undefined
  #timeout: NodeJS.Timeout | undefined

  constructor(now: () => Instant, callback: () => void) {
    this.#now = now
    this.#callback = callback
  }

  readonly set = (at: Instant | undefined): void => {
    if (at === this.#at) return
    this.#at = at
    clearTimeout(this.#timeout)
    this.#timeout = undefined
    if (at !== undefined) this.#wait(at)
  }

  #wait(at: Instant): void {
    const ms = Math.min(Math.max(0, Math.ceil(at - this.#now())), timeout_ms_max)
    this.#timeout = setTimeout(() => {
      if (this.#now() < at) {
        this.#wait(at)
        return
      }
      this.#at = undefined
      this.#timeout = undefined
      this.#callback()
    }, ms)
  }
}
