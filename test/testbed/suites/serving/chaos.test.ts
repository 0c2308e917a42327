import { expect, it } from "vitest"
import { servingSuite } from "../../../../testbed/suites/serving/run.ts"

// The long form: npm run chaos -- serving --seeds 300
it("containers go on serving while only their daemon or their engine is down", () => {
  const runs = Array.from({ length: 10 }, (_, seed) => servingSuite.play(servingSuite.draw(seed + 1)))
  expect(runs.flatMap(({ failure }) => failure?.what ?? [])).toEqual([])
  expect(runs.some(({ figures }) => figures["requests to lost tasks"] > 0)).toBe(true)
})
