import { setImmediate } from "node:timers/promises"
import fc from "fast-check"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { Allocation } from "../../../scheduler/allocator/allocation.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { liveOneDay, replacedEvery } from "../../../testbed/simulated-year.ts"
import { hasAllSeeds, randomRuns } from "../../support/runs.ts"
import { histories, leftoversAfter } from "./history.ts"
import { holdings, leftovers, removeEverything } from "./leftovers.ts"

describe("removing everything returns every table, allocator and queue to its start", () => {
  it("after any history", () => {
    const property = fc.property(fc.noShrink(fc.nat()), histories, (seed, history) => {
      expect(leftoversAfter(seed, history)).toEqual([])
    })
    fc.assert(property, { numRuns: randomRuns(15) })
  }, 900_000)

  it("unless addresses are not released, which the check finds", () => {
    const bug = vi.spyOn(Allocation.prototype, "releaseAttachments").mockImplementation(() => {})
    onTestFinished(() => bug.mockRestore())
    expect(leftoversAfter(1, [{ step: "deploy", n: 0, wait_ms: 30_000 }]).join()).toContain("AddressSpace.#used")
  })

  const days = hasAllSeeds ? 365 : replacedEvery.manager

  it(`after ${days} days of releases, jobs, elections and replaced hosts`, async () => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
    cluster.run("1m")
    const start = holdings(cluster)
    for (let day = 1; day <= days; day++) {
      liveOneDay(cluster, day)
      expect(cluster.containers("shop_web")).toHaveLength(2)
      expect(cluster.nodes().map(({ Status }) => Status.State)).toEqual(Array(5).fill("ready"))
      // Three slots, each with its history.
      expect(cluster.world.hosts.flatMap(({ engine }) => engine.containers()).length).toBeLessThanOrEqual(15)
      await setImmediate()
    }
    removeEverything(cluster)
    expect(leftovers(cluster, start, Math.floor(days / replacedEvery.manager))).toEqual([])
  }, 1_200_000)
})
