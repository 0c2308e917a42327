// How many planted bugs assertElection finds in the elections of protocols/. Shrinking is not included.
//   npm run bench -- elections [--only REGEXP] [--seeds 5] [--runs 100]
// --only matches "FILE: BUG". With --correct it plants nothing, and a false alarm ends it with its report.
import { readdirSync } from "node:fs"
import { parseArgs } from "node:util"
import fc from "fast-check"
import type * as Chaos from "../../sim/chaos/index.ts"
import type { Protocol } from "./protocol.ts"

const { values } = parseArgs({
  options: {
    only: { type: "string", default: "" },
    seeds: { type: "string", default: "5" },
    runs: { type: "string", default: "100" },
    correct: { type: "boolean", default: false },
  },
})
const only = new RegExp(values.only)
const seeds = Array.from({ length: Number(values.seeds) }, (_, i) => i + 1)
const numRuns = Number(values.runs)

// Before the elections, which may keep references to timers and clocks.
await import(new URL("../../library/async.js", import.meta.url).href)
const { assertElection, ChaosError }: typeof Chaos = await import(
  new URL("../../library/chaos.js", import.meta.url).href
)

/** The number of the run in which a check failed. */
async function findBug(election: Chaos.ElectionSpec, seed: number): Promise<number | undefined> {
  try {
    await assertElection(fc, election, { seed, numRuns })
    return undefined
  } catch (error) {
    const run = error instanceof ChaosError ? /\(run (\d+) of fast-check/.exec(error.message) : null
    if (run === null) throw error
    return Number(run[1])
  }
}

async function searchForBugs(name: string, protocol: Protocol): Promise<void> {
  const results: Array<number | undefined> = []
  for (const bug of protocol.bugs.filter((bug) => only.test(`${name}: ${bug}`))) {
    for (const seed of seeds) results.push(await findBug(protocol.election(bug), seed))
    const runs = results.slice(-seeds.length).map((run) => String(run ?? "-").padStart(5))
    console.log(`${name}: ${bug}`.padEnd(60) + runs.join(""))
  }
  const found = results.filter((run) => run !== undefined).length
  if (results.length > 0) console.log(`${name}: ${found} of ${results.length} searches found their bug\n`)
}

async function searchForFalseAlarms(name: string, protocol: Protocol): Promise<void> {
  if (!only.test(`${name}: `)) return
  const before = process.cpuUsage()
  for (const seed of seeds) await assertElection(fc, protocol.election(), { seed, numRuns })
  const { user, system } = process.cpuUsage(before)
  console.log(`${name}: ${seeds.length * numRuns} runs passed in ${((user + system) / 1e6).toFixed(1)} s of CPU`)
}

fc.configureGlobal({ endOnFailure: !values.correct })
const folder = new URL("protocols/", import.meta.url)
for (const file of readdirSync(folder).filter((file) => file.endsWith(".js"))) {
  const { protocol }: { protocol: Protocol } = await import(new URL(file, folder).href)
  await (values.correct ? searchForFalseAlarms : searchForBugs)(file.replace(/\.js$/, ""), protocol)
}
