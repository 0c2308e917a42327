// npm run bench -- year [--days 365 --rounds 3]
// The CPU time of a simulated year with daily releases, jobs and elections, and of a quiet month.
import { Cluster } from "../sim/cluster/cluster.ts"
import { liveOneDay } from "../testbed/simulated-year.ts"
import { readOptions } from "./live/options.ts"
import { cpuSeconds, repeat, summary } from "./samples.ts"

const { days, rounds } = readOptions(process.argv.slice(2), { days: 365, rounds: 3 })

const samples = await repeat(rounds, async () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
  const operation = await cpuSeconds(() => {
    for (let day = 1; day <= days; day++) liveOneDay(cluster, day)
  })
  return [operation, await cpuSeconds(() => cluster.skip("30d")), await cpuSeconds(() => cluster.run("1h"))]
})

for (const [index, what] of [`${days} days of operation`, 'skip("30d")', 'run("1h")'].entries())
  console.log(`${what}: ${summary(samples.flatMap((sample) => sample[index] ?? []))} s of CPU time`)
