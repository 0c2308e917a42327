import fc from "fast-check"
import { expect, it } from "vitest"
import * as chaos from "../../sim/chaos/index.ts"

it("a property with the library's checks and a user's own passes", () => {
  const { runs } = chaos.assertProperty(fc, chaos.clusterSchedules(fc, { managers: 3 }), [
    chaos.oneLeaderPerTerm(),
    chaos.leaderWithin("5s"),
    chaos.noLostWrites(),
    chaos.sometimes("a second election", (run) => run.raft().elections.length > 1),
  ])
  expect(runs).toBe(50)
})

it.each<[string, fc.Arbitrary<chaos.Schedule>]>([
  ["manager1,manager2,manager3", chaos.clusterSchedules(fc)],
  ["member1,member2,member3", chaos.raftSchedules(fc)],
])("a user's check can count on %s, also through filter and map", (names, schedules) => {
  const own = schedules.filter(({ steps }) => steps.length > 1).map((schedule) => ({ ...schedule }))
  const check = chaos.always("the same members", (run) => String(run.raft().members.map(({ name }) => name)) === names)
  expect(chaos.assertProperty(fc, own, [check], { numRuns: 20 }).coverage.membershipChanges).toBe(0)
})

it("a user's setup can count on three managers", () => {
  chaos.assertProperty(fc, chaos.clusterSchedules(fc), [chaos.oneLeaderPerTerm()], {
    numRuns: 10,
    setup: (cluster) => expect(cluster.nodes()).toHaveLength(3),
  })
})
