// Real daemons under load, beside Docker's swarm: npm run bench -- daemons [--only api|large], with the options below.
// "api" needs root and dockerd. See docs/internals/performance.md.
import { missingDockerd } from "../testbed/dockerd.ts"
import { besideDocker } from "./daemons/beside-docker.ts"
import { largeCluster, largeDefaults } from "./daemons/large.ts"
import { readOptions } from "./live/options.ts"

const options = readOptions(process.argv.slice(2), { ...largeDefaults, only: "" })

let status = 0
try {
  if (options.only !== "large") {
    if (missingDockerd() === undefined) await besideDocker()
    else status = 1
  }
  if (options.only !== "api" && !(await largeCluster(options))) status = 1
} catch (error) {
  console.error(error)
  status = 1
}
// The links of the nodes would keep the process alive.
process.exit(status)
