import { expect, it } from "vitest"
import { shippingSuite } from "../../../../testbed/suites/shipping/run.ts"

// The long form: npm run chaos -- shipping --seeds 100
it.each([1, 2])("no release lacks a layer under faults, and unused layers are deleted: seed %i", (seed) => {
  const { failure, figures } = shippingSuite.play(shippingSuite.draw(seed))
  expect(failure).toBeUndefined()
  expect(figures.released).toBeGreaterThan(1)
  expect(figures.patched).toBeGreaterThan(0)
})
