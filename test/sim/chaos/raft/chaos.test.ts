import { describe, expect, it } from "vitest"
import { drawPlan } from "../../../../sim/chaos/raft/plan.ts"
import { play } from "../../../../sim/chaos/raft/run.ts"
import { newStatistics } from "../../../../sim/chaos/raft/statistics.ts"
import { randomRuns } from "../../../support/runs.ts"

/** DRYDOCK_SEEDS: how many seeds; DRYDOCK_SEED: the first of them. */
const seeds = randomRuns(300)
const first = Number(process.env.DRYDOCK_SEED ?? 1)

describe("chaos", () => {
  it("finds no violation of safety, of liveness after healing, or of linearizability", () => {
    const sum = newStatistics()
    for (let seed = first; seed < first + seeds; seed++) {
      const { failure, figures } = play(drawPlan(seed))
      if (failure !== undefined) expect.fail(`${failure.kind}: ${failure.what}; npm run chaos -- --seed ${seed}`)
      sum.add(figures)
    }
    expect(sum.undecided).toBe(0)
    // What never happens is not tested: each of these belongs to an ordinary day of this suite.
    const { crashes, elections, entries, snapshots, restores, configurations, operations, unknown } = sum
    for (const count of [crashes, elections, entries, snapshots, restores, configurations, operations, unknown])
      expect(count).toBeGreaterThan(seeds / 10)
  })
})
