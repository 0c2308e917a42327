// Real daemons under load, beside Docker's swarm: npm run bench -- daemons [--only api|large --nodes 1000 --tasks 100000]
// "api" needs root and dockerd. See docs/performance.md.
import { missingDockerd } from "../testbed/dockerd.ts"
import { besideDocker } from "./daemons/beside-docker.ts"
import { largeCluster } from "./daemons/large.ts"
import { readOptions } from "./live/options.ts"

const options = readOptions(process.argv.slice(2), { only: "", nodes: 1_000, tasks: 100_000, clients: 32, idle: 20 })

let status = 0
try {
  if (options.only !== "large" && missingDockerd() === undefined) await besideDocker(options.idle)
  if (options.only !== "api") await largeCluster(options)
} catch (error) {
  console.error(error)
  status = 1
}
// The links of the nodes would keep the process alive.
process.exit(status)
