// Schedules a second of the election property, beside the same property written by hand on an earlier release's library.
//   npm run bench -- elections [--beside BUILT_CHECKOUT] [--runs 300]
// Without --beside, the hand-written property runs on this release.
import { resolve } from "node:path"
import { pathToFileURL } from "node:url"
import { parseArgs } from "node:util"
import fc from "fast-check"
import type * as Chaos from "../sim/chaos/index.ts"
import type * as Sim from "../sim/index.ts"
import { ratio, summary } from "./samples.ts"

const { values } = parseArgs({
  options: { beside: { type: "string", default: "." }, runs: { type: "string", default: "300" } },
})
const numRuns = Number(values.runs)
const library = (folder: string, name: string): string => pathToFileURL(resolve(folder, `dist/library/${name}.js`)).href
const { Cluster }: typeof Sim = await import(library(values.beside, "sim"))
const chaos: typeof Chaos = await import(library(".", "chaos"))

const names = ["manager1", "manager2", "manager3"]
const host = fc.constantFrom(...names)
const step = fc.oneof(
  fc.record({ do: fc.constant("write" as const), host }),
  fc.record({ do: fc.constantFrom("crash" as const, "start" as const, "isolate" as const), host }),
  fc.record({ do: fc.constant("cut" as const), host, other: host, oneWay: fc.boolean() }),
  fc.record({ do: fc.constant("heal" as const) }),
  fc.record({ do: fc.constant("wait" as const), ms: fc.nat(3_000) }),
)

/** What a user had to write: one leader per term, a leader within 5 s of healing, no lost write. */
const byHand = fc.property(fc.nat(), fc.array(step, { maxLength: 20, size: "max" }), (seed, steps) => {
  const cluster = new Cluster({ seed, managers: 3, workers: 0 })
  const leaders = new Map<number, string>()
  cluster.world.observe(({ name, manager }) => {
    const status = manager?.status()
    if (status?.role !== "leader") return
    if ((leaders.get(status.term) ?? name) !== name) throw new Error(`two leaders in term ${status.term}`)
    leaders.set(status.term, name)
  })
  const acknowledged: Array<string> = []
  for (const [i, one] of steps.entries()) {
    if (one.do === "wait") cluster.run(one.ms)
    else if (one.do === "heal") cluster.heal()
    else if (one.do === "cut") {
      if (one.host !== one.other) cluster.apply({ type: "cut", a: one.host, b: one.other, oneWay: one.oneWay })
    } else if (one.do === "write") {
      const request = { op: "config.create", spec: { Name: `k${i}`, Data: "eA==" } } as const
      cluster.apply(
        { type: "request", host: one.host, request },
        { answer: ({ _tag }) => _tag === "Success" && acknowledged.push(`k${i}`) },
      )
    } else cluster[one.do](one.host)
  }
  cluster.heal()
  for (const name of names) cluster.start(name)
  cluster.runUntil(() => cluster.leader() !== undefined, { within: 5_000 })
  cluster.run(3_000)
  const kept = cluster.request({ op: "config.list", filters: {} }).map(({ Spec }) => Spec.Name)
  return acknowledged.every((name) => kept.includes(name))
})

const checks = [chaos.oneLeaderPerTerm(), chaos.leaderWithin("5s"), chaos.noLostWrites()]
const options = { faults: ["crash", "partition"] } as const
const sides: Readonly<Record<string, (seed: number) => void>> = {
  "by hand": (seed) => fc.assert(byHand, { numRuns, seed }),
  clusterSchedules: (seed) => chaos.assertProperty(fc, chaos.clusterSchedules(fc, options), checks, { numRuns, seed }),
  raftSchedules: (seed) => chaos.assertProperty(fc, chaos.raftSchedules(fc, options), checks, { numRuns, seed }),
}

/** By CPU time, which other load on the machine changes least. */
function perSecond(run: () => void): number {
  const begun = process.cpuUsage()
  run()
  const { user, system } = process.cpuUsage(begun)
  return numRuns / ((user + system) / 1e6)
}

// The sides take turns, and the median of three rounds counts.
const rounds = [1, 2, 3].map((seed) => Object.values(sides).map((side) => perSecond(() => side(seed))))
const rates = (side: number): ReadonlyArray<number> => rounds.flatMap((round) => round[side] ?? [])
for (const [side, name] of Object.keys(sides).entries())
  console.log(
    `${name.padEnd(18)}${summary(rates(side))} schedules a second of CPU, ${ratio(rates(side), rates(0))} times`,
  )
