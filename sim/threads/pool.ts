/** A thread that runs one job after the other. */
export interface Thread {
  readonly post: (job: unknown) => void
  readonly end: () => Promise<unknown>
}

/** Starts a thread. It calls `done` with the outcome of each job, and `failed` at least once if it dies. */
export type StartThread = (done: (outcome: unknown) => void, failed: (error: unknown) => void) => Thread

interface Queued {
  readonly job: unknown
  readonly done: (outcome: unknown) => void
  readonly failed: (error: unknown) => void
}

/** A queue of jobs, and the threads that take them in order. Call `close` at the end. */
export class ThreadPool {
  readonly #queue: Array<Queued> = []
  readonly #idle: Array<Thread> = []
  readonly #busy = new Map<Thread, Queued>()
  readonly #start: StartThread
  /**
   * How many threads have died. Each is replaced only when a job needs it, so that a program that cannot start fails
   * its jobs instead of being restarted for ever.
   */
  #dead = 0

  constructor(start: StartThread) {
    this.#start = start
  }

  get threads(): number {
    return this.#idle.length + this.#busy.size + this.#dead
  }

  /** How many jobs have no thread yet. */
  get waiting(): number {
    return this.#queue.length
  }

  addThread(): void {
    const release = (): Queued | undefined => {
      const queued = this.#busy.get(thread)
      this.#busy.delete(thread)
      return queued
    }
    const thread = this.#start(
      (outcome) => {
        release()?.done(outcome)
        this.#idle.push(thread)
        this.#next()
      },
      (error) => {
        const queued = release()
        const index = this.#idle.indexOf(thread)
        // A thread that is neither busy nor idle has been counted already, or the pool has ended it.
        if (queued === undefined && index < 0) return
        if (index >= 0) this.#idle.splice(index, 1)
        this.#dead++
        queued?.failed(error)
        this.#next()
      },
    )
    this.#idle.push(thread)
    this.#next()
  }

  /** Queues a job. The caller knows which kind of outcome the threads give for it. */
  run<Outcome>(job: unknown): Promise<Outcome> {
    return new Promise((done, failed) => {
      this.#queue.push({ job, done: (outcome) => done(outcome as Outcome), failed })
      this.#next()
    })
  }

  /** Ends the threads. Unfinished jobs never settle. */
  async close(): Promise<void> {
    const threads = [...this.#idle.splice(0), ...this.#busy.keys()]
    this.#queue.length = 0
    this.#busy.clear()
    this.#dead = 0
    await Promise.all(threads.map((thread) => thread.end()))
  }

  #next(): void {
    while (this.#queue.length > 0 && this.#idle.length > 0) {
      const [queued, thread] = [this.#queue.shift(), this.#idle.pop()]
      if (queued === undefined || thread === undefined) return
      this.#busy.set(thread, queued)
      thread.post(queued.job)
    }
    if (this.#queue.length > 0 && this.#dead > 0) {
      this.#dead--
      this.addThread()
    }
  }
}
