import { threadCost } from "./batch.ts"
import type { Job, Player } from "./job.ts"
import type { ScenarioOutcome } from "./outcome.ts"
import type { ScenarioRun } from "./run-scenario.ts"
import type { TestOutcome, TestRun } from "./run-test.ts"
import { startThread, type Thread, threads_max } from "./thread.ts"

interface Queued {
  readonly job: Job
  readonly done: (outcome: unknown) => void
  readonly failed: (error: unknown) => void
}

/** Runs jobs on as many threads as are worth starting, at most one for each core. Call `close` at the end. */
export class ThreadPool implements Player {
  readonly #queue: Array<Queued> = []
  readonly #idle: Array<Thread> = []
  readonly #busy = new Map<Thread, Queued>()
  readonly #progress: (done: number, all: number) => void
  readonly #threads_max: number
  #threads = 0
  #done = 0
  #all = 0

  /** `progress` is called with the number of finished jobs, and of all jobs so far. */
  constructor(progress: (done: number, all: number) => void = () => {}, threads = threads_max()) {
    this.#progress = progress
    this.#threads_max = threads
  }

  scenarios(runs: ReadonlyArray<ScenarioRun>): Promise<ReadonlyArray<ReadonlyArray<ScenarioOutcome>>> {
    return Promise.all(runs.map((run) => this.#add<ReadonlyArray<ScenarioOutcome>>({ kind: "scenarios", run })))
  }

  tests(runs: ReadonlyArray<TestRun>): Promise<ReadonlyArray<TestOutcome>> {
    return Promise.all(runs.map((run) => this.#add<TestOutcome>({ kind: "test", run })))
  }

  async close(): Promise<void> {
    await Promise.all([...this.#idle, ...this.#busy.keys()].map((thread) => thread.end()))
  }

  #add<Outcome>(job: Job): Promise<Outcome> {
    this.#progress(this.#done, ++this.#all)
    return new Promise((done, failed) => {
      // The cast is safe, because each kind of job returns its own kind of outcome.
      this.#queue.push({ job, done: (outcome) => done(outcome as Outcome), failed })
      const waiting = this.#queue.length * job.run.nodes.length
      if (this.#threads < this.#threads_max && waiting >= this.#threads * threadCost) {
        this.#threads++
        this.#idle.push(this.#thread())
      }
      this.#next()
    })
  }

  #thread(): Thread {
    const take = (next: Thread): Queued | undefined => {
      const queued = this.#busy.get(thread)
      this.#busy.delete(thread)
      this.#idle.push(next)
      this.#progress(++this.#done, this.#all)
      return queued
    }
    const thread = startThread(
      (outcome) => {
        take(thread)?.done(outcome)
        this.#next()
      },
      (error) => {
        take(this.#thread())?.failed(error)
        this.#next()
      },
    )
    return thread
  }

  #next(): void {
    while (this.#queue.length > 0 && this.#idle.length > 0) {
      const [queued, thread] = [this.#queue.shift(), this.#idle.pop()]
      if (queued === undefined || thread === undefined) return
      this.#busy.set(thread, queued)
      thread.post(queued.job)
    }
  }
}
