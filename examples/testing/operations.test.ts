import { assertProperty, clusterSchedules, invariants } from "drydock/chaos"
import fc from "fast-check"
import { expect, it } from "vitest"

it("runs the shop's replicas, whatever hosts and operators do", () => {
  const schedules = clusterSchedules(fc, {
    workers: 2,
    faults: ["crash", "partition", "link", "transfer", "drain", "pause", "scale", "update", "rollback", "kill"],
  })
  const { coverage } = assertProperty(fc, schedules, [invariants()], {
    strict: true,
    setup(cluster) {
      cluster.deploy({ path: "shop.yml" }, "shop")
      cluster.converge()
    },
  })
  expect(coverage.failovers).toBeGreaterThan(0)
}, 120_000)
