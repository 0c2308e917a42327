// What consensus costs. In memory: three members in one process hand each other messages, as they are or encoded and
// decoded, and every member applies every entry. Durable: three members with a database each, and a hundred clients.
//   --seconds N  (1)        CPU seconds of each run in memory
//   --runs N     (3)        runs of each
//   --durable N  (30000)    entries of each durable run; 0 for none
//   --folder F   (.)        on the disk to measure
import type { Message } from "../raft/index.ts"
import { durable } from "./raft/durable.ts"
import { encoded } from "./raft/encoded.ts"
import { throughputs } from "./raft/throughput.ts"
import { median, ratio, repeat, summary } from "./samples.ts"

function flag(name: string, otherwise: string): string {
  const at = process.argv.indexOf(`--${name}`)
  return process.argv[at < 0 ? -1 : at + 1] ?? otherwise
}

const unchanged = (message: Message): Message => message

const seconds = Number(flag("seconds", "1"))
const runs = Number(flag("runs", "3"))
console.log("entries committed and applied by all of three members, per CPU second")
for (const { how, wire } of [
  { how: "messages as they are", wire: unchanged },
  { how: "encoded and decoded", wire: encoded },
]) {
  for (const payload of [16, 1024]) {
    for (const { batch, together } of [
      { batch: 1, together: false },
      { batch: 100, together: false },
      { batch: 100, together: true },
    ]) {
      const results = throughputs({ members: 3, payload, batch, together, wire }, seconds, runs)
      const rates = summary(results.map(({ perCpuSecond }) => perCpuSecond))
      const messages = median(results.map(({ messagesPerEntry }) => messagesPerEntry))
      const what = `${how}, ${payload} B, ${together ? "100 in one" : `batch ${batch}`}:`.padEnd(42)
      console.log(`  ${what}${rates}, ${messages.toFixed(1)} messages an entry`)
    }
  }
}

const durableEntries = Number(flag("durable", "30000"))
if (durableEntries > 0) {
  console.log("durable: three members in threads, each with its database; 100 clients; entries per second")
  for (const payload of [16, 1024]) {
    const work = { clients: 100, payload, entries: durableEntries, folder: flag("folder", ".") }
    const results = await repeat(runs, () => durable(work))
    const rates = results.map(({ perSecond }) => perSecond)
    const alone = results.map(({ alonePerSecond }) => alonePerSecond)
    const three = results.map(({ threePerSecond }) => threePerSecond)
    const entries = median(results.map(({ batch }) => batch))

    console.log(`  ${`${payload} B:`.padEnd(42)}${summary(rates)}, ${entries.toFixed(0)} entries a transaction`)
    console.log(`    ${ratio(rates, alone)} of sqlite alone: ${summary(alone)} in the same transactions`)
    console.log(`    ${ratio(rates, three)} of sqlite in three threads at once: ${summary(three)} in each`)
  }
}
