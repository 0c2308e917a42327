import { Heap } from "./heap.ts"
import type { Instant } from "./instant.ts"

interface Entry<T> {
  readonly at: Instant
  readonly order: number
  readonly item: T
}

/**
 * A queue of items in the order of their times, and for equal times in the order in which they were added. Items cannot
 * be cancelled: their owner ignores outdated ones.
 */
export class TimerQueue<T> {
  readonly #heap = new Heap<Entry<T>>((a, b) => a.at < b.at || (a.at === b.at && a.order < b.order))
  #order = 0

  get size(): number {
    return this.#heap.size
  }

  add(at: Instant, item: T): void {
    this.#heap.push({ at, order: this.#order++, item })
  }

  /** Time of the first item. */
  next(): Instant | undefined {
    return this.#heap.peek()?.at
  }

  /** Removes and returns the first item, if it is due. */
  take(now: Instant): { readonly item: T } | undefined {
    const first = this.#heap.peek()
    return first !== undefined && first.at <= now ? this.#heap.pop() : undefined
  }
}
