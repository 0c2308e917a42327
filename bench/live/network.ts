// npm run bench -- network --rounds 3 --seconds 4 [--before OTHER/dist/cli/main.js]
// Throughput and new connections per second between two hosts: bare, with VXLAN alone, and between containers on
// networks of Docker's own swarm and of Drydock. Then how long it takes until a new task gets requests from every node.
// Hosts are network namespaces of this machine and share its processors, so only the ratios say something.
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockPaths, hostPaths, publishedPath, swarmPath } from "../../testbed/network-paths.ts"
import { ratio, summary } from "../samples.ts"
import { interrupted } from "./interrupted.ts"
import { timeToFirstRequests } from "./network/news.ts"
import { connectionRate, throughput } from "./network/rates.ts"
import { readOptions } from "./options.ts"

const { rounds, seconds, tasks, before } = readOptions(process.argv.slice(2), {
  rounds: 3,
  seconds: 4,
  tasks: 9,
  before: "",
})

async function measure(fleet: Fleet, ends: Array<() => Promise<unknown>>): Promise<void> {
  const swarm = await swarmPath(fleet.lan, ends)
  const paths = [...hostPaths(fleet.lan), swarm, ...(await drydockPaths(fleet)), await publishedPath(fleet, "worker1")]
  if (before !== "") {
    const other = await startFleet({ links: "fast", managers: 1, workers: 1, settings: () => ({ program: before }) })
    ends.push(other.end)
    paths.push({ ...(await publishedPath(other, "worker1")), name: "a published port of the other build" })
  }
  const measured = paths.map((path) => ({ path, bits: [] as Array<number>, connections: [] as Array<number> }))
  for (let round = 0; round < rounds; round++)
    for (const { path, bits, connections } of measured) {
      bits.push(await throughput(path, seconds))
      connections.push(await connectionRate(path, seconds))
      console.log(`${path.name}: ${bits.at(-1)} Mbit/s, ${connections.at(-1)} connections/s`)
    }
  const ofSwarm = measured.find(({ path }) => path === swarm)
  const compare = (own: ReadonlyArray<number>, swarms: ReadonlyArray<number> = []) =>
    `${summary(own)} | ${ratio(own, swarms)}`
  console.log("\n| | Mbit/s | Swarm = 1 | connections/s | Swarm = 1 |\n|---|---|---|---|---|")
  for (const { path, bits, connections } of measured)
    console.log(`| ${path.name} | ${compare(bits, ofSwarm?.bits)} | ${compare(connections, ofSwarm?.connections)} |`)
  const times = await timeToFirstRequests(fleet, tasks)
  console.log(`\nfrom "running" to the first request of every node: ${summary(times)} ms`)
}

const fleet = await startFleet({ links: "fast", managers: 1, workers: 1 })
const ends: Array<() => Promise<unknown>> = [fleet.end]
try {
  await Promise.race([measure(fleet, ends), interrupted()])
} finally {
  for (const end of ends.reverse()) await end()
}
