import { expect, it } from "vitest"
import { writerSuite } from "../../../../testbed/suites/writers/run.ts"
import { gateSeeds } from "./seeds.ts"

// The long form: npm run chaos -- writers --seeds 300
it("no server starts beside another on the same files, and nothing else waits", () => {
  const runs = gateSeeds.map((seed) => writerSuite.play(writerSuite.draw(seed)))
  expect(runs.flatMap(({ failure }) => failure?.what ?? [])).toEqual([])
  for (const count of ["servers started", "jobs and steps started", "seconds held"] as const)
    expect(runs.some(({ figures }) => figures[count] > 0)).toBe(true)
})
