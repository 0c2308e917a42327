import * as chaos from "drydock/chaos"
import * as fc from "fast-check"
import { expect, it } from "vitest"

it("elects one leader per term, recovers within 5 s, and loses no write", async () => {
  const checks = [chaos.oneLeaderPerTerm(), chaos.leaderWithin("5s"), chaos.noLostWrites(), chaos.invariants()]
  const { coverage } = await chaos.assertProperty(fc, chaos.raftSchedules(fc), checks, { numRuns: 50 })
  expect(coverage.runsWithWritesAcrossLeaders).toBeGreaterThan(10)
}, 60_000)
