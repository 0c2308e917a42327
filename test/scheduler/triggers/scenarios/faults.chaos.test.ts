// Runs are counted by what their containers write.

import fc from "fast-check"
import { expect, it } from "vitest"
import { hours, minutes } from "../../../../core/instant.ts"
import { undoFaults } from "../../../../sim/actions/table.ts"
import { randomRuns } from "../../../support/runs.ts"
import { JobShop, job, on } from "./shop.ts"

const fault = fc.record({
  kind: fc.constantFrom("crash", "isolate", "freeze", "step the clock"),
  host: fc.constantFrom("leader", "leader", "leader", "manager2", "worker1"),
  // Most come as a run is being committed.
  offset_ms: fc.oneof(fc.integer({ min: -50, max: 100 }), fc.integer({ min: 0, max: 30_000 })),
  for_ms: fc.integer({ min: 100, max: 150_000 }),
  step_ms: fc.constantFrom(-3_000, -90_000, -200_000, 3_000, 200_000),
})

it("under crashes, partitions and clock steps, no due time runs twice, no runs overlap, and the schedule goes on", async () => {
  const property = fc.asyncProperty(
    fc.nat(),
    fc.constantFrom("forbid", "queue"),
    fc.array(fault, { minLength: 3, maxLength: 6 }),
    async (seed, concurrency, faults) => {
      const shop = new JobShop({ seed: String(seed), managers: 3 })
      const { cluster } = shop
      await shop.push({ tick: job(on("* * * * *", { concurrency }), "sleep 20") })

      const dueOfRun = new Map<number, number | undefined>()
      function pass(span_ms: number): void {
        for (let left = span_ms; left > 0; left -= 500) {
          cluster.run(Math.min(left, 500))
          const { Current, Last } = cluster.world.bestStore()?.find("services", "name", "shop_tick")[0]?.Runs ?? {}
          for (const run of [Current, Last]) if (run) dueOfRun.set(run.Number, run.Due)
          expect(shop.ticking).toBeLessThan(2)
        }
      }

      for (const { kind, host, offset_ms, for_ms, step_ms } of faults) {
        pass(minutes(1) - (cluster.now % minutes(1)) + offset_ms)
        const name = host === "leader" ? (cluster.leader() ?? "manager1") : host
        if (kind === "step the clock") cluster.act({ do: "clock", host: name, step_ms })
        else cluster.act({ do: kind, host: name })
        pass(for_ms)
        if (kind === "step the clock") cluster.act({ do: "clock", host: name, step_ms: -step_ms })
        for (const input of undoFaults(cluster.world)) cluster.apply(input)
      }
      pass(minutes(7) - (cluster.now % minutes(1)) + 30_000)
      const before = shop.lines().length
      pass(minutes(2))

      expect(shop.lines()).toHaveLength(before + 2)
      expect(new Set(dueOfRun.values()).size).toBe(dueOfRun.size)
      expect(shop.lines().length).toBeLessThanOrEqual(dueOfRun.size)
    },
  )
  await fc.assert(property, { seed: 1, numRuns: randomRuns(40) })
})

it("a clock that was a day ahead does not silence the schedule", async () => {
  const shop = new JobShop()
  await shop.push({ tick: job(on("*/10 * * * *")) })
  shop.until("09:05")
  shop.cluster.act({ do: "clock", host: "manager1", step_ms: hours(24) })
  shop.until("09:15")
  shop.cluster.act({ do: "clock", host: "manager1", step_ms: -hours(24) })
  shop.until("09:31")
  expect(shop.lines()).toEqual(["run 09:05", "run 09:10", "run 09:20", "run 09:30"])
})

it("a nightly job runs once on each day of a year, also when daylight saving time begins and ends", async () => {
  const shop = new JobShop()
  await shop.push({ tick: job(on("30 2 * * *", { timezone: "Europe/Berlin" })) })
  shop.skip(hours(24 * 365))
  // In UTC: from 2 January to 29 March, then to 25 October, and then to 1 January.
  const days = (count: number, time: string) => Array(count).fill(`run ${time}`)
  expect(shop.lines()).toEqual([...days(87, "01:30"), ...days(210, "00:30"), ...days(68, "01:30")])
  expect(shop.started("tick")).toHaveLength(5)
})
