// The CPU time of searches through correct elections on real clients. A false alarm ends it with its report.
//   npm run bench -- leases [--runs 100] [--seed 1] [--rounds 3]
import fc from "fast-check"
import type * as Chaos from "../sim/chaos/index.ts"
import { correctElections } from "../testbed/elections.ts"
import { readOptions } from "./live/options.ts"
import { cpuSeconds, repeat, summary } from "./samples.ts"

const { runs, seed, rounds } = readOptions(process.argv.slice(2), { runs: 100, seed: 1, rounds: 3 })
const { assertElection }: typeof Chaos = await import(new URL("../library/chaos.js", import.meta.url).href)

for (const [name, election] of Object.entries(correctElections)) {
  let counts = ""
  const search = async (): Promise<void> => {
    const { elections, steps, skipped } = await assertElection(fc, election, { numRuns: runs, seed })
    counts = `${elections} elections, ${skipped} of ${steps} steps skipped`
  }
  const times = await repeat(rounds, () => cpuSeconds(search))
  console.log(`${name}: ${runs} runs in ${summary(times)} s of CPU; ${counts}`)
}
