import { ThreadPool } from "../sim/threads/pool.ts"
import { threadCost } from "./batch.ts"
import type { Job, Player } from "./job.ts"
import type { ScenarioOutcome } from "./outcome.ts"
import type { ScenarioRun } from "./run-scenario.ts"
import type { TestOutcome, TestRun } from "./run-test.ts"
import { startThread, threads_max } from "./thread.ts"

/** Runs jobs on as many threads as are worth starting, at most one for each core. Call `close` at the end. */
export class ThreadPlayer implements Player {
  readonly #pool = new ThreadPool(startThread)
  readonly #progress: (done: number, all: number) => void
  #done = 0
  #all = 0

  /** `progress` is called with the number of finished jobs, and of all jobs so far. */
  constructor(progress: (done: number, all: number) => void) {
    this.#progress = progress
  }

  scenarios(runs: ReadonlyArray<ScenarioRun>): Promise<ReadonlyArray<ReadonlyArray<ScenarioOutcome>>> {
    return Promise.all(runs.map((run) => this.#add<ReadonlyArray<ScenarioOutcome>>({ kind: "scenarios", run })))
  }

  tests(runs: ReadonlyArray<TestRun>): Promise<ReadonlyArray<TestOutcome>> {
    return Promise.all(runs.map((run) => this.#add<TestOutcome>({ kind: "test", run })))
  }

  close(): Promise<void> {
    return this.#pool.close()
  }

  #add<Outcome>(job: Job): Promise<Outcome> {
    this.#progress(this.#done, ++this.#all)
    const outcome = this.#pool.run<Outcome>(job)
    const { threads, waiting } = this.#pool
    if (threads < threads_max() && waiting * job.run.nodes.length >= threads * threadCost) this.#pool.addThread()
    return outcome.finally(() => this.#progress(++this.#done, this.#all))
  }
}
