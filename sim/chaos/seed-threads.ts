import { availableParallelism, totalmem } from "node:os"
import { ThreadPool } from "../threads/pool.ts"
import { workersOf } from "../threads/workers.ts"
import type { ChaosOptions, SeedPlayer } from "./runner.ts"
import type { Run } from "./suite.ts"

/** What a thread of seeds receives. It answers with the `Run`. */
export interface SeedJob {
  readonly suite: string
  readonly seed: number
}

/** The fewest seeds that are worth a thread, which has to load and warm up all code of the simulation. */
const seedsPerThread = 25

/** How many seeds each thread may play ahead, so that one slow seed does not leave the others idle. */
const seedsAhead = 50

const threadMemory_bytes = 768 * 2 ** 20

/**
 * Plays a suite's seeds on threads that run `file`, at most one for each core. Undefined if threads gain nothing, or if
 * the options ask for a replay.
 */
export function seedsOnThreads(
  suite: string,
  options: ChaosOptions,
  file = new URL("./seed-thread.js", import.meta.url),
): SeedPlayer | undefined {
  const memory = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
  const threads = Math.floor(
    Math.min(availableParallelism(), memory / threadMemory_bytes, options.seeds / seedsPerThread),
  )
  if (threads < 2 || options.log || options.steps || options.clients) return undefined

  const pool = new ThreadPool(workersOf(file))
  while (pool.threads < threads) pool.addThread()
  const ahead: Array<Promise<Run<unknown>>> = []
  let seed = options.seed
  function play(): Promise<Run<unknown>> {
    const run = pool.run<Run<unknown>>({ suite, seed: seed++ } satisfies SeedJob)
    // A thread's error is thrown when its seed has its turn.
    run.catch(() => {})
    return run
  }
  return {
    next() {
      while (ahead.length < threads * seedsAhead && seed < options.seed + options.seeds) ahead.push(play())
      return ahead.shift() ?? play()
    },
    close: () => pool.close(),
  }
}
