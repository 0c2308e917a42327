import { expect, it } from "vitest"
import { sizeSuite } from "../../../../testbed/suites/sizes/run.ts"

// The long form: npm run chaos -- sizes --seeds 100
it.each([4, 5, 8])("the largest inputs on slow links harm no other service, node or leader: seed %i", (seed) => {
  const { failure, figures } = sizeSuite.play(sizeSuite.draw(seed))
  expect(failure).toBeUndefined()
  expect(figures["megabytes on slow links"]).toBeGreaterThan(1)
})
