import * as chaos from "drydock/chaos"
import fc from "fast-check"
import { it } from "vitest"

it("elects one leader per term, recovers within 5 s, and loses no write", () => {
  chaos.assertProperty(fc, chaos.clusterSchedules(fc, { managers: 3 }), [
    chaos.oneLeaderPerTerm(),
    chaos.leaderWithin("5s"),
    chaos.noLostWrites(),
    chaos.sometimes("a second election", (run) => run.raft().elections.length > 1),
  ])
})
