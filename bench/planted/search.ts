// One search, in a process of its own. main.ts bundles it with a planted bug. Prints a Finding as JSON.

import fc from "fast-check"
import * as chaos from "../../sim/chaos/index.ts"
import { useUserland } from "../../sim/docker/userland.ts"
import userland from "../../sim/programs/index.ts"

export interface SearchOptions {
  readonly property: string
  readonly seed: number
  readonly runs: number
  readonly cpu_s: number
  /** Goes on after a failure. */
  readonly countsAll: boolean
}

export interface FoundBug {
  readonly runs: number
  readonly cpu_s: number
  readonly failures: ReadonlyArray<{ readonly what: string; readonly schedule?: chaos.Schedule }>
}

// A bundle cannot load it later.
useUserland(userland)

const readme = [chaos.oneLeaderPerTerm(), chaos.leaderWithin("5s"), chaos.noLostWrites(), chaos.invariants()]
const all = [...readme, chaos.linearizable()]

/** As in examples/testing/operations.test.ts. */
const operations = chaos.clusterSchedules(fc, {
  workers: 2,
  faults: [
    "crash",
    "partition",
    "link",
    "transfer",
    "drain",
    "pause",
    "scale",
    "update",
    "rollback",
    "kill",
    "remove",
    "deploy",
    "rollback-stack",
    "create",
    "maintenance",
    "replace-node",
  ],
})
const shop: chaos.RunOptions = {
  setup(cluster) {
    cluster.deploy({ path: "examples/testing/shop.yml" }, "shop")
    cluster.converge()
  },
}

const properties: Readonly<
  Record<string, [fc.Arbitrary<chaos.Schedule>, ReadonlyArray<chaos.Check>, chaos.RunOptions?]>
> = {
  raft: [chaos.raftSchedules(fc), all],
  cluster: [chaos.clusterSchedules(fc), all],
  workers: [chaos.clusterSchedules(fc, { workers: 2 }), all],
  stack: [operations, [chaos.invariants(), chaos.linearizable()], shop],
  readme: [chaos.raftSchedules(fc), readme],
}

const options: SearchOptions = JSON.parse(process.argv[2] ?? "")
const property = properties[options.property]
if (property === undefined) throw new Error(`--property is one of ${Object.keys(properties).join(", ")}`)
const [schedules, checks, runOptions] = property

const start = process.cpuUsage()
function used_s(): number {
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1e6
}

const failures: Array<FoundBug["failures"][number]> = []
const goesOn = (schedule: chaos.Schedule): boolean => {
  const { failure } = chaos.runSchedule(schedule, checks, runOptions)
  if (failure) failures.push({ what: `${failure.kind}: ${failure.what.replace(`${failure.kind}, `, "")}`, schedule })
  return (options.countsAll || failure === undefined) && used_s() < options.cpu_s
}
const { numRuns, errorInstance } = fc.check(fc.property(schedules, goesOn), {
  seed: options.seed,
  numRuns: options.runs,
  endOnFailure: true,
})
// A bug may show as early as in the setup, which throws.
if (errorInstance instanceof TypeError) failures.push({ what: errorInstance.message })
console.log(JSON.stringify({ runs: numRuns, cpu_s: used_s(), failures } satisfies FoundBug))
