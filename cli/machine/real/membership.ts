// How a new host becomes a node: its role, its address, and the ports between it and the others.
import { isIPv4 } from "node:net"
import * as api from "../../../client/api/index.ts"
import { CliError } from "../../../client/errors.ts"
import {
  addressOfNode,
  type ClusterView,
  isManager,
  isVoting,
  isWell,
  labelOf,
  nameOf,
  nodeOf,
} from "../../../client/servers/cluster.ts"
import type { Role } from "../../../client/servers/metadata.ts"
import {
  addressTowards,
  describeBlocked,
  isOpen,
  type Path,
  type Peer,
  pathsBetween,
} from "../../../client/servers/ports.ts"
import type { SavedCluster } from "../../../client/servers/saved.ts"
import type { Server } from "../../../client/servers/server.ts"
import type { Node } from "../../../client/types.ts"
import { isPublic } from "../../../core/ip.ts"
import { dataPathLabel, vxlanPort } from "../../../nodes/network/record.ts"
import type { Cli } from "../../cli.ts"
import { logIn } from "./interaction.ts"

export interface MembershipOptions {
  readonly "advertise-addr": string
  readonly tunnel: boolean
}

const managerPort = 2377
export const listenAddr = `0.0.0.0:${managerPort}`

/** Plans a new host's address and data path. `nodes` is empty for the first host. */
export async function planPeer(
  server: Server,
  role: Role,
  nodes: ReadonlyArray<Node>,
  options: MembershipOptions,
): Promise<Peer> {
  const managers = nodes.filter(isManager).map(addressOfNode)
  if (role === "worker" && managers.length === 0) throw new CliError("the first machine must be a manager")

  const address =
    options["advertise-addr"] || (managers[0] ? await addressTowards(server, managers[0]) : server.loginAddress)
  if (!isIPv4(address) || /^(127|0)\./.test(address))
    throw new CliError(`pass the IPv4 address at which other nodes reach ${server.name} as --advertise-addr`)
  // Behind NAT, servers in different networks may have the same private address.
  const other = nodes.find((node) => isWell(node) && addressOfNode(node) === address)
  if (other)
    throw new CliError(
      `the node ${nameOf(other)} has the address ${address} too. Pass the one at which other nodes reach ${server.name} as --advertise-addr`,
    )

  const direct = nodes.filter((node) => !usesTunnel(node)).map(addressOfNode)
  const isTunnelled = options.tunnel || [address, ...managers, ...direct].some(isPublic)
  return { server, address, managerPort: role === "manager" ? managerPort : undefined, isTunnelled }
}

const usesTunnel = (node: Node): boolean => labelOf(node, dataPathLabel) === "tunnel"

/** Throws CliError if a port is blocked between the new host and a saved server that is up. */
export async function checkPorts(cli: Cli, own: Peer, cluster: SavedCluster, view: ClusterView): Promise<void> {
  const { DataPathPort } = await api.inspectSwarm(view.engine)
  const blocked: Array<Path> = []
  for (const saved of cluster.servers) {
    const node = nodeOf(saved, view.nodes)
    if (node === undefined || !isWell(node)) continue
    const other: Peer = {
      server: await logIn(cli, saved),
      address: addressOfNode(node),
      managerPort: Number(node.ManagerStatus?.Addr?.split(":").at(-1)) || undefined,
      isTunnelled: usesTunnel(node),
    }
    const paths = pathsBetween(own, other, DataPathPort || vxlanPort)
    const results = await Promise.all(paths.map(isOpen))
    blocked.push(...paths.filter((_, index) => !results[index]))
  }
  if (blocked.length > 0) throw new CliError(describeBlocked(blocked))
}

/** Creates or joins the cluster. The token travels only in the bodies of requests. */
export async function enterCluster(own: Peer, view: ClusterView | undefined): Promise<void> {
  const addresses = { ListenAddr: listenAddr, AdvertiseAddr: own.address }
  if (view === undefined) return void (await api.initSwarm(own.server.engine, { body: addresses }))

  const { JoinTokens } = await api.inspectSwarm(view.engine)
  const JoinToken = own.managerPort ? JoinTokens.Manager : JoinTokens.Worker
  const RemoteAddrs = view.nodes.filter(isVoting).map(({ ManagerStatus }) => ManagerStatus?.Addr)
  await own.server.engine.post("/swarm/join", { body: { ...addresses, RemoteAddrs, JoinToken } })
}
