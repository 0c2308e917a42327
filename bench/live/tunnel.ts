// npm run bench -- tunnel --seconds 10 --rtt 50 --mbits 200,10 [--program OTHER/dist/cli/main.js]
// Throughput of the tunnel over a long link, beside that of the hosts. While the link between the two managers is full,
// writes to the cluster are timed, and elections are counted.
import { setTimeout as pause } from "node:timers/promises"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { enter } from "../../testbed/lan.ts"
import { lengthenLinks, limitRate } from "../../testbed/long-link.ts"
import { cli, containersOn, type Path, publishedPath } from "../../testbed/network-paths.ts"
import { interrupted } from "./interrupted.ts"
import { throughput } from "./network/rates.ts"
import { readOptions } from "./options.ts"

const usual = { seconds: 10, rtt: 50, mbits: "200,10", congestion: "cubic", program: "" }
const { seconds, rtt, mbits, congestion, program } = readOptions(process.argv.slice(2), usual)

async function pathsOf(fleet: Fleet): Promise<ReadonlyArray<Path>> {
  const { nodes } = fleet.cluster
  const [first = "", second = ""] = fleet.engines.map(({ namespace }) => `/run/netns/${namespace}`)
  const containers = await containersOn(
    "far",
    nodes.map(({ socketPath }) => cli(`unix://${socketPath}`)),
  )
  const between = (name: string, from: number): Path => {
    const [client, server] = containers.slice(from)
    if (!client || !server) throw new Error("too few hosts")
    return { name, client: client.namespace, server: server.namespace, address: server.address }
  }
  const published = await publishedPath(fleet, "manager2")
  return [
    { name: "the hosts", client: first, server: second, address: nodes[1]?.address ?? "" },
    between("an overlay", 0),
    between("an overlay, through the leader", 2),
    published,
    { ...published, name: "a published port at 127.0.0.1", client: first, address: "127.0.0.1" },
  ]
}

/** The time of the slowest write, which both managers must store. It is infinite if one fails. */
async function slowestWrite({ cluster }: Fleet, work: Promise<unknown>): Promise<number> {
  let slowest_ms = 0
  while (await Promise.race([work.then(() => false), pause(500, true)])) {
    const began = performance.now()
    const body = { Name: `at-${Math.round(began)}`, Data: "eA==" }
    const answer = await cluster.nodes[0]?.call("POST", "/configs/create", { body })
    slowest_ms = Math.max(slowest_ms, answer?.status === 201 ? performance.now() - began : Number.POSITIVE_INFINITY)
  }
  return Math.round(slowest_ms)
}

async function measure(fleet: Fleet): Promise<void> {
  const hosts = fleet.cluster.nodes.flatMap(({ machine }) => machine ?? [])
  const [one, two] = hosts.slice(2)
  // The workers cannot link to each other.
  if (one && two) fleet.lan.dropFrom(one, two)
  const paths = await pathsOf(fleet)
  const term = (): number =>
    Math.max(...fleet.cluster.managers.flatMap((node) => node.log().match(/(?<=term=)\d+/g) ?? []).map(Number))

  console.log("| link, Mbit/s | path | Mbit/s | slowest write, ms | elections |\n|---|---|---|---|---|")
  for (const rate of mbits.split(",").map(Number)) {
    for (const host of hosts) limitRate(host, rate)
    for (const path of paths) {
      const before = term()
      const carried = throughput(path, seconds, "--omit", "3", "--congestion", congestion)
      const slowest_ms = await slowestWrite(fleet, carried)
      console.log(`| ${rate} | ${path.name} | ${await carried} | ${slowest_ms} | ${term() - before} |`)
    }
  }
}

const fleet = await startFleet({
  links: "fast",
  managers: 2,
  workers: 2,
  async prepare(_, hosts, lan) {
    await lengthenLinks(lan, hosts, rtt)
    // Outside the first namespace, only a route can choose any algorithm.
    const choose = `ip route show | grep via | while read route; do ip route change $route congctl ${congestion}; done`
    for (const { namespace } of hosts) enter(namespace, "sh", "-ec", choose)
  },
  settings: () => ({ flags: ["--data-path", "tunnel", "--publish-addr", "::"], ...(program && { program }) }),
})
try {
  await Promise.race([measure(fleet), interrupted()])
} finally {
  await fleet.end()
}
