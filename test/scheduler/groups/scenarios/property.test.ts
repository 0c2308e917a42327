import fc from "fast-check"
import { it } from "vitest"
import { randomRuns } from "../../../support/runs.ts"
import { Model, projects } from "./model.ts"

/** DRYDOCK_SEEDS: how many seeds; DRYDOCK_SEED: the first of them. A single seed's failure is shrunk. */
const seeds = Array.from({ length: randomRuns(30) }, (_, index) => Number(process.env.DRYDOCK_SEED ?? 1) + index)

it.for(seeds)("tied services share a node and keep their files through releases and drains (seed %i)", async (seed) => {
  const property = fc.asyncProperty(projects, (project) => new Model(seed).check(project))
  await fc.assert(property, {
    seed,
    numRuns: 1,
    unbiased: true,
    endOnFailure: seeds.length > 1,
    includeErrorInReport: true,
  })
})
