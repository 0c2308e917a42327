// Three managers whose flushes are delayed, beside Docker's swarm on the same engines:
// npm run bench -- slow-disks [--seconds 30 --clients 4 --delays 0,50,700,3000 --only swarm|drydock|builds --before PATH]
// With --before, the command of another build (dist/cli/main.js), it also compares memory, writes and failover with that one.
import { readOptions } from "./live/options.ts"
import { compareBuilds } from "./slow-disks/builds.ts"
import { compareDelays } from "./slow-disks/delays.ts"

const usual = { seconds: 30, clients: 4, delays: "0,50,700,3000", only: "", before: "", rounds: 3 }
const options = readOptions(process.argv.slice(2), usual)
const load = { span_ms: options.seconds * 1_000, clients: options.clients }

if (options.only !== "builds") await compareDelays(options.delays.split(",").map(Number), load, options.only)
if (options.before !== "") await compareBuilds(options.before, load, options.rounds)
process.exit()
