// Deploys of a project, beside build, push and `docker stack deploy`. See docs/internals/performance.md.
// npm run bench -- project [--only large,uplink] [--rounds 5] [--stores classic,containerd] [--managers 3]
//   [--before OTHER/dist/cli/main.js]    compares with that client instead of Docker
//   [--daemons before]                   and gives that client the daemons of its own release
//   large: [--megabytes 1000] [--builder laptop|manager]
//   uplink: [--mbits 20]                 0 is no limit

import { readFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { main } from "../../testbed/node-process.ts"
import { median, ratio, type Samples, summary } from "../samples.ts"
import { readOptions } from "./options.ts"
import { type Recorder, type Setting, type Site, withSite } from "./project/laptop.ts"
import { deployLargeImage } from "./project/large.ts"
import { deployOverUplink } from "./project/uplink.ts"

const options = readOptions(process.argv.slice(2), {
  only: "large,uplink",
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

const parts = new Map<string, readonly [heading: string, part: Part]>([
  ["large", [`${megabytes} MB; ms`, deployLargeImage]],
  ["uplink", [mbits > 0 ? `${mbits} Mbit/s` : "a local link", deployOverUplink]],
])

interface Row {
  readonly title: string
  readonly samples: Samples
}

/** By group and title. */
async function measure(part: Part, setting: Setting): Promise<ReadonlyMap<string, Row>> {
  const rows = new Map<string, Row>()
  const record: Recorder = (title, value, group = "") =>
    rows.set(group + title, { title, samples: [...(rows.get(group + title)?.samples ?? []), value] })
  await withSite(setting, (site) => part(site, record, options))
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
for (const name of only.split(",")) {
  const [heading, part] = parts.get(name) ?? []
  if (part === undefined) throw new Error("--only takes large and uplink")
  for (const store of stores.split(",")) {
    if (store !== "classic" && store !== "containerd") throw new Error("--stores takes classic and containerd")
    const theirs = await measure(part, { store, managers, drydock: before || undefined, daemon: daemons && before })
    const ours = await measure(part, { store, managers, drydock: main })
    row(`${store} store, ${heading}`, before ? "before" : "Docker", "Drydock", "ratio")
    for (const [key, { title, samples }] of ours) {
      const reference = theirs.get(key)?.samples ?? []
      row(title, summary(reference), summary(samples), median(reference) > 0 ? ratio(samples, reference) : "")
    }
  }
}
