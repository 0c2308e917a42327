import { assertProperty, leaderWithin, raftSchedules } from "drydock/chaos"
import * as fc from "fast-check"
import { expect, it } from "vitest"

it("finds a planted bug: election timeouts that are too long for the promised recovery", async () => {
  const schedules = raftSchedules(fc, { timing: { election_ms_min: 1_000, election_ms_max: 20_000 } })
  await expect(async () => assertProperty(fc, schedules, [leaderWithin("5s")], { seed: 1 })).rejects.toThrow(
    /^a leader after healing: it did not hold within 5000 ms.*shrunk to [0-6] steps?/s,
  )
})
