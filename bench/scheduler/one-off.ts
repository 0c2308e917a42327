import { complete } from "../../core/files/work.ts"
import { Random } from "../../core/random.ts"
import { Scheduler } from "../../scheduler/placement/scheduler.ts"
import { summary } from "../samples.ts"
import { cpuTimes, now, serviceNumber, storeOf } from "./setting.ts"

/** Schedules services with one task each, so that every task is ranked separately. */
export function oneOff(): void {
  console.log("| nodes | one-off tasks a second, decided |")
  const tasks = 10_000
  for (const nodes of [1_000, 10_000, 100_000]) {
    const services = Array.from({ length: tasks }, (_, i) => serviceNumber(i, {}, 1))
    const store = storeOf(nodes, services)
    const ms = cpuTimes(
      3,
      () => {
        const tx = store.begin(now)
        const scheduler = new Scheduler()
        complete(scheduler.observe({ now, tx, first: true, changes: [], random: new Random("bench") }))
        return { scheduler, tx }
      },
      ({ scheduler, tx }) => {
        if (complete(scheduler.decide({ tx, now })).placed.length !== tasks) throw new Error("not all were placed")
      },
    )
    console.log(`| ${nodes} | ${summary(ms.map((took) => (tasks * 1_000) / took))} |`)
  }
}
