import { expect, it } from "vitest"
import { adviceSuite, incidentNames } from "../../../../testbed/suites/advice/run.ts"

// The long form: npm run chaos -- advice --seeds 300
it.each(incidentNames.map((name, seed) => [name, seed] as const))(
  "the advice works, and names what it loses, when %s",
  (_, seed) => {
    expect(adviceSuite.play({ ...adviceSuite.draw(seed), delay: "1m" }).failure?.what).toBeUndefined()
  },
)
