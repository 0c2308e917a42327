import { execFile, spawnSync } from "node:child_process"
import { promisify } from "node:util"
import { startDockerd } from "./dockerd.ts"
import type { Fleet } from "./fleet.ts"
import type { Lan, Machine } from "./lan.ts"

/** A way from a client to a server on another host. Namespaces are files, as nsenter takes them. */
export interface Path {
  readonly name: string
  readonly client: string
  readonly server: string
  /** Where the client reaches the server. */
  readonly address: string
  /** The port there that leads to iperf3, if it is not the usual one. */
  readonly iperfPort?: number
}

const namespaceOf = ({ namespace }: Machine): string => `/run/netns/${namespace}`

/** Two hosts without containers, and the same with a VXLAN device each. */
export function hostPaths(lan: Lan): ReadonlyArray<Path> {
  const [one, two] = [lan.add(), lan.add()]
  for (const [machine, other, address] of [[one, two, "10.79.0.1/24"] as const, [two, one, "10.79.0.2/24"] as const]) {
    const device = `vxlan0 type vxlan id 42 local ${machine.address} remote ${other.address} dstport 4789 noudpcsum`
    for (const command of [`link add ${device}`, `address add ${address} dev vxlan0`, "link set vxlan0 up"])
      spawnSync("ip", ["-n", machine.namespace, ...command.split(" ")], { stdio: "inherit" })
  }
  const ends = { client: namespaceOf(one), server: namespaceOf(two) }
  return [
    { name: "the hosts", ...ends, address: two.address },
    { name: "VXLAN alone", ...ends, address: "10.79.0.2" },
  ]
}

/** Containers on an overlay network of Docker's own swarm, on two more hosts. What `ends` gets ends them. */
export async function swarmPath(lan: Lan, ends: Array<() => Promise<unknown>>): Promise<Path> {
  const hosts: Array<DockerCli> = []
  for (const machine of [lan.add(), lan.add()]) {
    const engine = await startDockerd({ machine })
    ends.push(engine.stop)
    const [manager] = hosts
    const at = ["--advertise-addr", machine.address]
    if (manager === undefined) await engine.docker("swarm", "init", ...at)
    else {
      const [, ...join] =
        (await manager("swarm", "join-token", "worker")).match(/swarm (join) (--token) (\S+) (\S+)/) ?? []
      await engine.docker("swarm", ...join, ...at)
    }
    hosts.push(engine.docker)
  }
  return await containerPath("Swarm", hosts)
}

/** Containers on overlay networks of Drydock: by address, by a service's virtual IP, and on an encrypted network. */
export async function drydockPaths({ cluster }: Fleet): Promise<ReadonlyArray<Path>> {
  const hosts = cluster.nodes.map(({ socketPath }) => cli(`unix://${socketPath}`))
  const [manager, worker] = hosts
  if (manager === undefined || worker === undefined) throw new Error("too few hosts")
  const direct = await containerPath("Drydock", hosts)
  const encrypted = await containerPath("Drydock, encrypted", hosts, "--opt", "encrypted")
  const options = ["--network", "Drydock", "--constraint", "node.role==worker", "--no-resolve-image", "--quiet"]
  await manager("service", "create", "--name", "server", ...options, "busybox", "sleep", "1d")
  const task = await worker("ps", "--quiet", "--filter", "label=com.docker.swarm.service.name=server")
  const address = await manager("service", "inspect", "--format", "{{(index .Endpoint.VirtualIPs 0).Addr}}", "server")
  const virtual = {
    name: "Drydock, virtual IP",
    client: direct.client,
    server: await inspect(worker, task, processNamespace),
    address: address.replace(/\/\d+$/, ""),
  }
  return [direct, virtual, encrypted]
}

/** From the machine outside, through the published ports of the first node, to a task on this one. */
export async function publishedPath({ cluster, outside }: Fleet, nodeName: string): Promise<Path> {
  const [first] = cluster.nodes
  const host = cli(`unix://${cluster.nodes.find(({ name }) => name === nodeName)?.socketPath}`)
  const manager = cli(`unix://${first?.socketPath}`)
  await manager("network", "create", "--driver", "overlay", "published")
  const options = `--name published --network published -p 80:80 -p 5202:5201 --constraint node.hostname==${nodeName}`
  await manager("service", "create", ...options.split(" "), "--no-resolve-image", "--quiet", "busybox", "sleep", "1d")
  const server = await inspect(host, await host("ps", "--quiet", "--filter", "name=published"), processNamespace)
  return {
    name: "a published port",
    client: namespaceOf(outside),
    server,
    address: first?.address ?? "",
    iperfPort: 5_202,
  }
}

export type DockerCli = (...args: ReadonlyArray<string>) => Promise<string>

export const cli =
  (host: string): DockerCli =>
  async (...args) =>
    (await promisify(execFile)("docker", ["--host", host, ...args])).stdout.trim()

/** Makes an overlay network, and puts a container on it on each host. The first host is a manager. */
export async function containersOn(
  network: string,
  hosts: ReadonlyArray<DockerCli>,
  ...options: ReadonlyArray<string>
) {
  await hosts[0]?.("network", "create", "--driver", "overlay", "--attachable", ...options, network)
  const containers: Array<{ readonly namespace: string; readonly address: string }> = []
  for (const docker of hosts) {
    const id = await docker("run", "--detach", "--network", network, "busybox", "sleep", "1d")
    containers.push({
      namespace: await inspect(docker, id, processNamespace),
      address: await inspect(docker, id, ownAddress),
    })
  }
  return containers
}

const inspect = (docker: DockerCli, container: string, format: string): Promise<string> =>
  docker("inspect", "--format", format, container)

const processNamespace = "/proc/{{.State.Pid}}/ns/net"
const ownAddress = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"

/** From the first of two hosts to the second. */
async function containerPath(name: string, hosts: ReadonlyArray<DockerCli>, ...options: ReadonlyArray<string>) {
  const [client, server] = await containersOn(name.replace(/\W+/g, "-"), hosts, ...options)
  if (client === undefined || server === undefined) throw new Error("too few hosts")
  return { name, client: client.namespace, server: server.namespace, address: server.address }
}
