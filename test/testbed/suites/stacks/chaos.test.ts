import { expect, it } from "vitest"
import { stackSuite } from "../../../../testbed/suites/stacks/run.ts"
import { storages } from "../../../../testbed/suites/stacks/stack.ts"

// The long form: npm run chaos -- stacks --seeds 300
it("a stack without labels keeps its rows, has one server on its files, and runs whole after the faults", () => {
  const seeds = Array.from({ length: 2 * storages.length }, (_, index) => index + 1)
  const runs = seeds.map((seed) => stackSuite.play(stackSuite.draw(seed)))
  expect(runs.flatMap(({ failure }) => failure?.what ?? [])).toEqual([])
  expect(runs.some(({ figures }) => figures["starts on rows"] > 0)).toBe(true)
})
