/** Writes several saves durably, in order, all or nothing. Rejects if the disk refuses. */
export type Flush<Save> = (saves: ReadonlyArray<Save>) => Promise<void>

interface Waiting<Save> {
  readonly save: Save
  readonly durable: () => void
  readonly failed: (error: unknown) => void
}

/**
 * Group commit: one flush runs at a time, and the saves that are requested meanwhile share the next one. A flush starts
 * after the present turn of the event loop, so that messages that need no disk are sent first. Each save is confirmed
 * separately, in order.
 */
export class GroupedSaves<Save> {
  readonly #flush: Flush<Save>
  #waiting: Array<Waiting<Save>> = []
  #isFlushing = false
  #stopped = false

  constructor(flush: Flush<Save>) {
    this.#flush = flush
  }

  /** Queues a save. Exactly one of the two callbacks is called, never synchronously. After stop(), neither is. */
  save(save: Save, durable: () => void, failed: (error: unknown) => void): void {
    if (this.#stopped) return
    this.#waiting.push({ save, durable, failed })
    this.#schedule()
  }

  /** Stops saving, because the process is ending. What is not durable yet is lost. */
  stop(): void {
    this.#stopped = true
    this.#waiting = []
  }

  #schedule(): void {
    if (this.#isFlushing || this.#waiting.length === 0) return
    this.#isFlushing = true
    setImmediate(() => this.#flushWaiting())
  }

  #flushWaiting(): void {
    if (this.#stopped) return
    const group = this.#waiting.splice(0)
    void this.#flush(group.map(({ save }) => save)).then(
      () => this.#answer(group, ({ durable }) => durable()),
      // Later saves build on the failed ones, so they must never reach the disk.
      (error) => this.#answer([...group, ...this.#waiting.splice(0)], ({ failed }) => failed(error)),
    )
  }

  #answer(group: ReadonlyArray<Waiting<Save>>, answer: (waiting: Waiting<Save>) => void): void {
    for (const waiting of group) if (!this.#stopped) answer(waiting)
    this.#isFlushing = false
    this.#schedule()
  }
}
