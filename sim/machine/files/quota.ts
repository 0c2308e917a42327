/** Bytes that several holders share, so that a simulated host takes a bounded part of the real computer. */
export class Quota {
  readonly limit: number
  readonly #held = new Map<object, number>()
  #used = 0

  constructor(limit: number) {
    this.limit = limit
  }

  /** A holder has so many bytes from now on. False: they are more than is left, and it keeps what it had. */
  hold(holder: object, bytes: number): boolean {
    const more = bytes - (this.#held.get(holder) ?? 0)
    if (more > 0 && this.#used + more > this.limit) return false
    this.#used += more
    if (bytes > 0) this.#held.set(holder, bytes)
    else this.#held.delete(holder)
    return true
  }
}
