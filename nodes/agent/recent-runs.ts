// Decides whether a watching check fails often. Each change of the result is a write to the Raft log, so it changes
// rarely.

import { type Instant, toRfc3339 } from "../../core/instant.ts"
import type { FailureRate } from "../../core/model/check.ts"
import type { HealthRun } from "../engine/engine.ts"

const runs_max = 30

/**
 * How often the check must have gone from passing to failing to have a failure rate. One outage, however long, is not
 * enough.
 */
const relapses_min = 3

/** After this many passes in a row, the check counts as steady again. */
const steadyRuns_min = 15

/** A smaller change of the share of failed runs is not reported. */
const change_min = 0.2

export class RecentRuns {
  #runs: ReadonlyArray<HealthRun> = []
  /**
   * The end times of the runs that the engine returned last time. Its clock may step back, so their order is
   * meaningless.
   */
  #seen: ReadonlyArray<Instant> = []

  /** Adds the runs that the engine has kept. Failures before the first pass belong to the start, and are ignored. */
  add(kept: ReadonlyArray<HealthRun>): void {
    for (const run of kept.filter(({ endedAt }) => !this.#seen.includes(endedAt))) {
      if (run.hasPassed || this.#runs.length > 0) this.#runs = [...this.#runs, run].slice(-runs_max)
      if (this.#isSteady) this.#runs = this.#runs.slice(-steadyRuns_min)
    }
    this.#seen = kept.map(({ endedAt }) => endedAt)
  }

  get passedAt(): string | undefined {
    const pass = this.#runs.findLast(({ hasPassed }) => hasPassed)
    return pass && toRfc3339(pass.endedAt)
  }

  get #isSteady(): boolean {
    return this.#runs.length >= steadyRuns_min && this.#runs.slice(-steadyRuns_min).every(({ hasPassed }) => hasPassed)
  }

  /** The failure rate that the managers should have. Returns `reported` itself if nothing has to be written. */
  rateAfter(reported: FailureRate | undefined, reason: () => string): FailureRate | undefined {
    if (this.#isSteady) return undefined
    const runs = this.#runs
    const lastPasses = runs.filter(({ hasPassed }, at) => hasPassed && runs[at + 1]?.hasPassed === false)
    const [first] = lastPasses
    if (first === undefined || lastPasses.length < relapses_min) return reported

    // The passes from before the trouble would make the rate look smaller.
    const counted = runs.slice(runs.indexOf(first))
    const [Failed, Runs] = [counted.filter(({ hasPassed }) => !hasPassed).length, counted.length]
    if (reported && Math.abs(Failed / Runs - reported.Failed / reported.Runs) < change_min) return reported
    return { Failed, Runs, Reason: reason(), Since: reported?.Since ?? toRfc3339(first.endedAt) }
  }
}
