import { expect, it } from "vitest"
import { dependencySuite } from "../../../../testbed/suites/dependencies/run.ts"

// The long form: npm run chaos -- dependencies --seeds 500
it.each([1, 2, 3])("depends_on holds under faults and changes of leader: seed %i", (seed) => {
  const { failure, figures } = dependencySuite.play(dependencySuite.draw(seed))
  expect(failure).toBeUndefined()
  expect(figures.migrations).toBeGreaterThan(0)
})
