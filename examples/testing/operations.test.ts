import { assertProperty, clusterSchedules, invariants, linearizable } from "drydock/chaos"
import * as fc from "fast-check"
import { expect, it } from "vitest"

it("runs the shop's replicas, whatever hosts and operators do", async () => {
  const hosts = ["crash", "partition", "link", "transfer", "drain", "pause"] as const
  const services = ["scale", "update", "rollback", "kill", "remove", "deploy", "rollback-stack"] as const
  const routines = ["create", "maintenance", "replace-node"] as const
  const schedules = clusterSchedules(fc, { workers: 2, faults: [...hosts, ...services, ...routines] })
  const { coverage } = await assertProperty(fc, schedules, [invariants(), linearizable()], {
    setup(cluster) {
      cluster.deploy({ path: "shop.yml" }, "shop")
      cluster.converge()
    },
  })
  expect(coverage.failovers).toBeGreaterThan(0)
}, 600_000)
