// Deploys of a project, beside build, push and `docker stack deploy`. See docs/performance.md.
// npm run bench -- project [--only large,uplink] [--rounds 5] [--stores classic,containerd] [--managers 3]
//   [--before OTHER/dist/cli/main.js]    compares with that client instead of Docker
//   large: [--megabytes 1000] [--builder laptop|manager]
//   uplink: [--mbits 20]                 0 is no limit

import { main } from "../../testbed/node-process.ts"
import { ratio, type Samples, summary } from "../samples.ts"
import { readOptions } from "./options.ts"
import { type Recorder, type Site, withSite } from "./project/laptop.ts"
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
})
const { only, stores, managers, builder, before, megabytes, mbits } = options
if (builder !== "laptop" && builder !== "manager") throw new Error("--builder takes laptop or manager")

type Part = (site: Site, record: Recorder, given: typeof options) => Promise<void>

const parts = new Map<string, readonly [heading: string, part: Part]>([
  ["large", [`${megabytes} MB; ms`, deployLargeImage]],
  ["uplink", [mbits > 0 ? `${mbits} Mbit/s` : "a local link", deployOverUplink]],
])

/** By title. */
async function measure(part: Part, store: string, drydock: string | undefined): Promise<ReadonlyMap<string, Samples>> {
  const rows = new Map<string, Samples>()
  const record: Recorder = (title, value) => rows.set(title, [...(rows.get(title) ?? []), value])
  await withSite({ drydock, store, managers }, (site) => part(site, record, options))
  return rows
}

const row = (title: string, theirs: string, ours: string, last: string): void =>
  console.log(title.padEnd(48) + theirs.padEnd(28) + ours.padEnd(28) + last)

for (const name of only.split(",")) {
  const [heading, part] = parts.get(name) ?? []
  if (part === undefined) throw new Error("--only takes large and uplink")
  for (const store of stores.split(",")) {
    if (store !== "classic" && store !== "containerd") throw new Error("--stores takes classic and containerd")
    const [theirs, ours] = [await measure(part, store, before || undefined), await measure(part, store, main)]
    row(`${store} store, ${heading}`, before ? "before" : "Docker", "Drydock", "ratio")
    for (const [title, own] of ours) {
      const reference = theirs.get(title) ?? []
      row(title, summary(reference), summary(own), ratio(own, reference))
    }
  }
}
