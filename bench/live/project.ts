// Deploys of a project, beside build, push and `docker stack deploy`. See docs/internals/performance.md.
// npm run bench -- project [--only first,large,uplink] [--rounds 5] [--stores classic,containerd] [--managers 3]
//   [--before OTHER/dist/cli/main.js]    compares with that client instead of Docker
//   [--daemons before]                   and gives that client the daemons of its own release
//   first: [--shapes build,built,one-layer,fifty-layers,five-images]    each round is a new cluster
//   large: [--megabytes 1000] [--builder laptop|manager]
//   uplink: [--mbits 20]                 0 is no limit

import { readFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { main } from "../../testbed/node-process.ts"
import { median, ratio, type Samples, summary } from "../samples.ts"
import { readOptions } from "./options.ts"
import { deployFirst, shapes } from "./project/first.ts"
import { type Recorder, type Setting, type Site, withSite } from "./project/laptop.ts"
import { deployLargeImage } from "./project/large.ts"
import { deployOverUplink } from "./project/uplink.ts"

const options = readOptions(process.argv.slice(2), {
  only: "first,large,uplink",
  shapes: "build,built",
  rounds: 5,
  megabytes: 1_000,
  mbits: 20,
  stores: "classic,containerd",
  managers: 3,
  builder: "laptop",
  before: "",
  daemons: "",
})
const { only, stores, managers, builder, before, daemons, megabytes, mbits } = options
if (builder !== "laptop" && builder !== "manager") throw new Error("--builder takes laptop or manager")
if (daemons && (daemons !== "before" || !before)) throw new Error("--daemons takes before, and needs --before")

type Part = (site: Site, record: Recorder, given: typeof options) => Promise<void>

/** A table of the output. `sites` is how many clusters it is measured on, one after the other. */
interface Table {
  readonly heading: string
  readonly part: Part
  readonly sites: number
}

function tablesOf(name: string): ReadonlyArray<Table> {
  if (name === "large") return [{ heading: `${megabytes} MB; ms`, part: deployLargeImage, sites: 1 }]
  if (name === "uplink")
    return [{ heading: mbits > 0 ? `${mbits} Mbit/s` : "a local link", part: deployOverUplink, sites: 1 }]
  if (name !== "first") throw new Error("--only takes first, large and uplink")
  return options.shapes.split(",").map((title) => {
    const shape = shapes[title]
    if (shape === undefined) throw new Error(`--shapes takes ${Object.keys(shapes).join(", ")}`)
    const part: Part = (site, record) => deployFirst(site, record, shape)
    return { heading: `${title}, ${shape.megabytes} MB; ms`, part, sites: options.rounds }
  })
}

interface Row {
  readonly title: string
  readonly samples: Samples
}

/** By group and title. */
async function measure({ part, sites }: Table, setting: Setting): Promise<ReadonlyMap<string, Row>> {
  const rows = new Map<string, Row>()
  const record: Recorder = (title, value, group = "") =>
    rows.set(group + title, { title, samples: [...(rows.get(group + title)?.samples ?? []), value] })
  for (let site = 0; site < sites; site++) await withSite(setting, (site) => part(site, record, options))
  return rows
}

/** Shipping hashes every byte several times, which is much quicker with such instructions. */
function describeCores(): string {
  const hasSha256 = /\b(sha_ni|sha2)\b/.test(readFileSync("/proc/cpuinfo", "utf8"))
  return `${availableParallelism()} cores, ${hasSha256 ? "with" : "without"} instructions for SHA-256`
}

const row = (title: string, theirs: string, ours: string, last: string): void =>
  console.log(title.padEnd(48) + theirs.padEnd(28) + ours.padEnd(28) + last)

console.log(describeCores())
for (const table of only.split(",").flatMap(tablesOf)) {
  for (const store of stores.split(",")) {
    if (store !== "classic" && store !== "containerd") throw new Error("--stores takes classic and containerd")
    const theirs = await measure(table, { store, managers, drydock: before || undefined, daemon: daemons && before })
    const ours = await measure(table, { store, managers, drydock: main })
    row(`${store} store, ${table.heading}`, before ? "before" : "Docker", "Drydock", "ratio")
    for (const [key, { title, samples }] of ours) {
      const reference = theirs.get(key)?.samples ?? []
      row(title, summary(reference), summary(samples), median(reference) > 0 ? ratio(samples, reference) : "")
    }
  }
}
