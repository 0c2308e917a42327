/** A member's clock, in integer milliseconds. It may run fast or slow, and jump. */
export class SkewedClock {
  readonly #now: () => number
  #rate = 1
  /** What the clock showed at `#since`. It is not rounded, so that rounding errors do not add up. */
  #shown: number
  #since: number

  constructor(now: () => number) {
    this.#now = now
    this.#since = now()
    this.#shown = this.#since
  }

  get now(): number {
    return Math.floor(this.#at(this.#now()))
  }

  /** The first virtual time at which the clock shows `shown` or more. */
  when(shown: number): number {
    const at = this.#since + Math.ceil((shown - this.#shown) / this.#rate)
    return this.#at(at) < shown ? at + 1 : at
  }

  /** Changes the rate (1 is correct) after a jump by `jump_ms`. */
  skew(rate: number, jump_ms: number): void {
    const now = this.#now()
    this.#shown = this.#at(now) + jump_ms
    this.#since = now
    this.#rate = rate
  }

  #at(virtual: number): number {
    return this.#shown + (virtual - this.#since) * this.#rate
  }
}
