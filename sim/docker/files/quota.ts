/** An owner's part of a larger quota. */
export interface QuotaShare {
  readonly of: Quota
  readonly owner: object
}

/** Bytes that several holders share, so that a simulation takes a bounded part of the real computer. */
export class Quota {
  readonly limit: number
  readonly #share: QuotaShare | undefined
  #held: Map<object, number> | undefined
  #used = 0

  /** With a share, this replaces the quota that its owner had before. */
  constructor(limit: number, share?: QuotaShare) {
    this.limit = limit
    this.#share = share
    share?.of.hold(share.owner, 0)
  }

  /** How many more bytes may be held. */
  get left(): number {
    return Math.min(this.limit - this.#used, this.#share?.of.left ?? Number.POSITIVE_INFINITY)
  }

  /** Sets a holder's usage. Returns false, and changes nothing, if that would exceed the quota. */
  hold(holder: object, bytes: number): boolean {
    const more = bytes - (this.#held?.get(holder) ?? 0)
    if (more > 0 && more > this.left) return false
    this.count(holder, bytes)
    return true
  }

  /** Sets a holder's usage even if that exceeds the quota, for bytes that are already in use. */
  count(holder: object, bytes: number): void {
    const more = bytes - (this.#held?.get(holder) ?? 0)
    if (more === 0) return
    this.#used += more
    this.#held ??= new Map()
    if (bytes > 0) this.#held.set(holder, bytes)
    else this.#held.delete(holder)
    this.#share?.of.count(this.#share.owner, this.#used)
  }
}
