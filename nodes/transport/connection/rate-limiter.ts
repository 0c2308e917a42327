import { wireLimits } from "../limits.ts"

/** Rate limits by address or node ID. Their number is limited; idle ones are forgotten first. */
export class RateLimiter {
  readonly #burst: number
  readonly #perSecond: number
  readonly #buckets = new Map<string, TokenBucket>()

  constructor(burst: number, perSecond: number) {
    this.#burst = burst
    this.#perSecond = perSecond
  }

  take(key: string): boolean {
    return this.bucket(key).take(performance.now())
  }

  bucket(key: string): TokenBucket {
    const now = performance.now()
    const bucket = this.#buckets.get(key) ?? new TokenBucket(this.#burst, this.#perSecond, now)
    // The map is in the order of use, so the first one has been idle for longest.
    this.#buckets.delete(key)
    this.#buckets.set(key, bucket)
    for (const [first, quiet] of this.#buckets) {
      if (quiet === bucket || (!quiet.isFull(now) && this.#buckets.size <= wireLimits.rates_max)) break
      this.#buckets.delete(first)
    }
    return bucket
  }
}

/** A token bucket: a rate limit with a burst. Times are milliseconds of a monotonic clock. */
export class TokenBucket {
  readonly #burst: number
  readonly #perSecond: number
  #tokens: number
  #at: number

  constructor(burst: number, perSecond: number, now: number) {
    this.#burst = burst
    this.#perSecond = perSecond
    this.#tokens = burst
    this.#at = now
  }

  /** Takes one token. Returns false if there is none. */
  take(now: number): boolean {
    this.#refill(now)
    if (this.#tokens < 1) return false
    this.#tokens -= 1
    return true
  }

  /** Takes tokens even if there are too few. Returns the milliseconds until the debt is repaid. */
  takeOnCredit(now: number, tokens = 1): number {
    this.#refill(now)
    this.#tokens -= tokens
    return this.#tokens >= 0 ? 0 : Math.ceil((-this.#tokens * 1000) / this.#perSecond)
  }

  /** Whether the bucket is full, as at first. */
  isFull(now: number): boolean {
    this.#refill(now)
    return this.#tokens >= this.#burst
  }

  #refill(now: number): void {
    this.#tokens = Math.min(this.#burst, this.#tokens + ((now - this.#at) * this.#perSecond) / 1000)
    this.#at = now
  }
}
