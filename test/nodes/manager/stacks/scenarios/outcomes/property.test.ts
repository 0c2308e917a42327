import fc from "fast-check"
import { it } from "vitest"
import { randomRuns } from "../../../../../support/runs.ts"
import { checks, Model, sequences } from "./model.ts"

/** DRYDOCK_SEEDS: how many seeds; DRYDOCK_SEED: the first of them. A single seed's failure is shrunk. */
const seeds = Array.from({ length: randomRuns(6) }, (_, index) => Number(process.env.DRYDOCK_SEED ?? 1) + index)

it.for(seeds)("releases end whole, on a version that has worked, and cut off no migration (seed %i)", async (seed) => {
  const property = fc.asyncProperty(sequences, fc.boolean(), checks, (steps, isLenient, check) =>
    new Model(seed).check(steps, isLenient, check),
  )
  await fc.assert(property, {
    seed,
    numRuns: 1,
    unbiased: true,
    endOnFailure: seeds.length > 1,
    includeErrorInReport: true,
  })
})

it.for(["script", "watching"] as const)("a release with two faults does not escape its check (%s)", async (check) => {
  const faults = { kind: "failing check", harmsBystander: true, faulty: "web", failure_action: "rollback" } as const
  const calm = { isLenient: true, migration_s: 0, meanwhile: "nothing", after_s: 1, settles: true } as const
  await new Model(1).check([{ do: "deploy", client: "waits", ...faults, ...calm }], true, check)
})
