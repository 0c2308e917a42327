/** A load passes others only if each of them is at least this many times as large. */
const passingRatio = 4

/** The size below which loads count as equal. It bounds how many run at once. */
const size_bytes_min = 2 ** 20

interface Turn {
  readonly bytes: number
  readonly begin: () => void
}

/**
 * Decides when the loads of images begin. They run one at a time, which bounds memory and fetches a common base once.
 * But a much smaller load runs beside those in progress, so that a small service does not wait for a large image.
 */
export class LoadQueue {
  readonly #running = new Set<Turn>()
  readonly #waiting = new Set<Turn>()

  get isEmpty(): boolean {
    return this.#running.size + this.#waiting.size === 0
  }

  /** Calls `begin` when it is this load's turn, perhaps at once. Returns the function that ends the turn. */
  add(bytes: number, begin: () => void): () => void {
    const turn = { bytes: Math.max(bytes, size_bytes_min), begin }
    this.#waiting.add(turn)
    this.#advance()
    return () => {
      this.#waiting.delete(turn)
      this.#running.delete(turn)
      this.#advance()
    }
  }

  #advance(): void {
    for (const turn of this.#waiting) {
      if ([...this.#running].some(({ bytes }) => bytes < turn.bytes * passingRatio)) continue
      this.#waiting.delete(turn)
      this.#running.add(turn)
      turn.begin()
    }
  }
}
