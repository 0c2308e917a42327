// npm run bench -- year [--days 365]
// The CPU time of a simulated year with daily releases, jobs and elections, and of a quiet month.
import { Cluster } from "../sim/cluster/cluster.ts"
import { liveOneDay } from "../testbed/simulated-year.ts"
import { readOptions } from "./live/options.ts"

const { days } = readOptions(process.argv.slice(2), { days: 365 })
const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })

function measure(what: string, act: () => void): void {
  const before = process.cpuUsage()
  act()
  const { user, system } = process.cpuUsage(before)
  console.log(`${what}: ${((user + system) / 1e6).toFixed(1)} s of CPU time`)
}

measure(`${days} days of operation`, () => {
  for (let day = 1; day <= days; day++) liveOneDay(cluster, day)
})
measure('skip("30d")', () => cluster.skip("30d"))
measure('run("1h")', () => cluster.run("1h"))
