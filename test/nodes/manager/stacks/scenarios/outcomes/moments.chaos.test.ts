import fc from "fast-check"
import { expect, it } from "vitest"
import { randomRuns } from "../../../../../support/runs.ts"
import { endingOf, type Moment, moments, type Story, stories } from "./moments.ts"
import { expectTrueVerdict, upsets } from "./upsets.ts"

/** DRYDOCK_SEEDS: how many seeds; DRYDOCK_SEED: the first of them. A single seed's failure is shrunk. */
const seeds = Array.from({ length: randomRuns(40) }, (_, index) => Number(process.env.DRYDOCK_SEED ?? 1) + index)

const once = (seed: number) => ({
  seed,
  numRuns: 1,
  unbiased: true,
  endOnFailure: seeds.length > 1,
  includeErrorInReport: true,
})

async function expectCalmEnding(seed: number, story: Story, moment: Moment): Promise<void> {
  const { text: _, skew: calmSkew, ...calm } = await endingOf(seed, story)
  const { text, skew, ...awkward } = await endingOf(seed, story, moment)

  expect(awkward, text).toEqual(calm)
  expect(skew, text).toBeLessThanOrEqual(Math.max(1, calmSkew))
}

it.for(seeds)("a command at an awkward moment ends as it does on a calm cluster (seed %i)", async (seed) => {
  const property = fc.asyncProperty(stories, moments, (story, moment) => {
    // As in Swarm, a stack's update fails if a host reboots under a new task, because that task may be the cause.
    const rebootsUnderUpdate = story.kind === "stack" && moment.event === "restart of all managers"
    const offset_ms = rebootsUnderUpdate ? Math.max(0, moment.offset_ms) : moment.offset_ms
    return expectCalmEnding(seed, story, { ...moment, offset_ms })
  })
  await fc.assert(property, once(seed))
})

it.for(seeds)(
  "a bad version is never good, and a good one stays, whatever befalls its host (seed %i)",
  async (seed) => {
    const property = fc.asyncProperty(upsets, (upset) => expectTrueVerdict(seed, upset))
    await fc.assert(property, once(seed))
  },
)
