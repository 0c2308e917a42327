// The CPU time of searches through correct elections on real clients. A false alarm ends it with its report.
//   npm run bench -- leases [--runs 100] [--seed 1]
import { parseArgs } from "node:util"
import fc from "fast-check"
import type * as Chaos from "../sim/chaos/index.ts"
import { correctElections } from "../testbed/elections.ts"

const { values } = parseArgs({
  options: { runs: { type: "string", default: "100" }, seed: { type: "string", default: "1" } },
})
const { assertElection }: typeof Chaos = await import(new URL("../library/chaos.js", import.meta.url).href)

for (const [name, election] of Object.entries(correctElections)) {
  const before = process.cpuUsage()
  const { runs, elections, steps, skipped } = await assertElection(fc, election, {
    numRuns: Number(values.runs),
    seed: Number(values.seed),
  })
  const { user, system } = process.cpuUsage(before)
  const cpu = `${((user + system) / 1e6).toFixed(1)} s of CPU`
  console.log(`${name}: ${runs} runs in ${cpu}; ${elections} elections, ${skipped} of ${steps} steps skipped`)
}
