import { describe, expect, it, onTestFinished } from "vitest"
import { perform } from "../../../../sim/actions/table.ts"
import { pickActions } from "../../../../sim/chaos/cluster/operation.ts"
import { drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { clusterSuite, runPlan } from "../../../../sim/chaos/cluster/run.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"
import { digestOf } from "../../../../sim/session/digest.ts"
import { type Input, inputOf } from "../../../../sim/world/input.ts"
import { Memo } from "../../../../sim/world/memo.ts"
import { randomRuns } from "../../../support/runs.ts"

/** DRYDOCK_SEEDS: how many seeds; DRYDOCK_SEED: the first of them. */
const seeds = randomRuns(100)
const first = Number(process.env.DRYDOCK_SEED ?? 1)

describe("whole clusters under random faults", () => {
  it("keep every invariant after every event, and converge once the faults end", () => {
    let leaderships = 0
    for (let seed = first; seed < first + seeds; seed++) {
      const { failure, figures } = runPlan(clusterSuite.draw(seed))
      if (failure) expect.fail(`${failure.kind}: ${failure.what}; npm run chaos:cluster -- --seed ${seed}`)
      leaderships += figures.leaderships
    }
    // What never happens is not tested.
    expect(leaderships).toBeGreaterThan(seeds)
  })

  it("give the checks the same facts, whether those are remembered or read again", () => {
    Memo.isChecked = true
    onTestFinished(() => {
      Memo.isChecked = false
    })
    for (let seed = 1; seed <= 8; seed++) expect(runPlan(clusterSuite.draw(seed)).failure).toBeUndefined()
  })

  it("do not report a node as stuck that was cut off until every manager it knew was removed by force", () => {
    const plan = drawPlan(666681281)
    const steps = [8, 9, 10, 12, 13, 15, 21, 27, 45, 46, 47, 55]
    expect(runPlan({ ...plan, steps: plan.steps.filter((_, i) => steps.includes(i)) }).failure).toBeUndefined()
  })

  it("depend only on their inputs: a second cluster that gets them as JSON ends the same", () => {
    for (let seed = 1; seed <= 8; seed++) {
      const { managers, workers, steps } = clusterSuite.draw(seed)
      const copy = new Cluster({ seed, managers, workers })
      const observeInput = (input: Input) =>
        copy.apply(inputOf(JSON.parse(JSON.stringify(input))) ?? expect.fail(`unreadable: ${input.type}`))
      const played = new Cluster({ seed, managers, workers, observeInput })
      for (const { act, run_ms } of steps) {
        for (const action of pickActions(played.world, act)) perform(played, action)
        for (const { world } of [played, copy]) world.queue.runFor(run_ms)
      }
      expect(digestOf(copy)).toBe(digestOf(played))
    }
  })

  it("repeat the same run from the same plan", () => {
    const lines = (seed: number): ReadonlyArray<string> => {
      const seen: Array<string> = []
      runPlan(drawPlan(seed), { log: (at, line) => seen.push(`${at} ${line}`) })
      return seen
    }
    expect(lines(3)).toEqual(lines(3))
    expect(lines(3)).not.toEqual(lines(4))
  })
})
