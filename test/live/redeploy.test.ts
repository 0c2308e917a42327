import { describe, expect, it } from "vitest"
import { Random } from "../../core/random.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { startFleet } from "../../testbed/fleet.ts"
import { play } from "../../testbed/redeploy/play.ts"
import { drawSetups } from "../../testbed/setups/apply.ts"

/** `npm run chaos -- redeploy` plays longer, and lets hosts fail. */
describe.skipIf(missingDockerd() !== undefined)("while services are updated and scaled, and nodes drained", () => {
  it("no request fails, and nothing is left of tasks that are gone", async () => {
    const random = new Random("redeploy")
    // There is time for one run, so it draws them all.
    const fleet = await startFleet({ managers: 1, workers: 2, setups: drawSetups(random.fork("set-ups"), 1) })
    try {
      const log = (line: string) => process.stderr.write(`${line}\n`)
      expect(
        await play(fleet, { services: 3, isPublished: true, users: 3, random, calm_ms: 20_000, faults: 0, log }),
      ).toEqual([])
    } finally {
      await fleet.end()
    }
  }, 1_800_000)
})
