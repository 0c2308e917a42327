/*
 * A container's rules for virtual IPs are in its network namespace, which the engine creates as it starts the process.
 * So they always come after the start, and on a busy host long after it. The host stands by: it answers its own
 * containers' ARP requests for virtual IPs, and forwards those connections. That can be set up before the start.
 *
 * A container with its own rules sends no new connections this way. Its earlier ones keep the path while they are open.
 */
import { withoutPrefix } from "../../../core/ip.ts"
import type { HostState } from "../host/state.ts"
import type { Peer } from "../record.ts"
import type { NetworkView } from "../view.ts"
import { directPeers } from "./data-path.ts"
import { bridgeName } from "./overlay.ts"
import { forwardedMtu, limitSegments } from "./packet-sizes.ts"
import { inTurn } from "./virtual-ips.ts"

export const standbyTable = "ip drydock-standby"
export const standbyRoutingTable = 0xdd04

/** A network of this node that has virtual IPs. */
export interface StandbyNetwork {
  readonly id: string
  readonly bridge: string
  readonly subnet: string
  /** The node's own address. */
  readonly node: string
  /** The largest packet that the host forwards; undefined if VXLAN leads to no other node. */
  readonly vxlanMtu: number | undefined
  /** The addresses behind each virtual IP. */
  readonly targets: ReadonlyMap<string, ReadonlyArray<string>>
}

/** Describes a network for the standby table. `own` is this node's record on it. */
export function standbyNetwork(view: NetworkView, own: Peer | undefined): StandbyNetwork | undefined {
  const network = own && view.network(own.networkId)
  const subnet = network?.Allocation?.IPAM.Config?.[0]?.Subnet
  if (!own || !network || !subnet || network.Spec.Ingress) return undefined

  const id = network.ID
  const targets = new Map<string, ReadonlyArray<string>>()
  for (const { serviceId, virtualIp } of view.services(id)) {
    if (virtualIp === undefined || virtualIp.includes(":")) continue
    const addresses = view.activeEndpoints(id, serviceId).flatMap(({ address }) => address || [])
    targets.set(virtualIp, addresses)
  }
  if (targets.size === 0) return undefined
  const vxlanMtu = directPeers(network, own, view.peers(id)).length > 0 ? forwardedMtu(network) : undefined
  return { id, bridge: bridgeName(id), subnet, node: withoutPrefix(own.address), vxlanMtu, targets }
}

/**
 * Makes the virtual IPs local addresses for these containers alone. ARP requests reach all hosts, and a host with an
 * outdated view must not claim an address from the containers of others.
 */
export function standbyRouting(
  { bridge, subnet, targets }: StandbyNetwork,
  containers: ReadonlyArray<string>,
): Pick<HostState, "rules" | "routes"> {
  // The subnet needs a route in this table, because the host's other tables may send a colliding subnet to the
  // underlay.
  const destinations = [subnet, ...[...targets.keys()].map((virtualIp) => `local ${virtualIp}/32`)]
  // All networks share the table, and a container must not get the routes of the others.
  const within = `to ${subnet} iif ${bridge}`
  return {
    rules: new Set(containers.map((from) => `pref 31998 from ${from} ${within} lookup ${standbyRoutingTable}`)),
    routes: new Set(destinations.map((to) => `${to} dev ${bridge} table ${standbyRoutingTable}`)),
  }
}

/** The nftables commands that lead from one state to the other. `before` is undefined if it is unknown. */
export function standbyChanges(
  before: ReadonlyArray<StandbyNetwork> | undefined,
  after: ReadonlyArray<StandbyNetwork>,
): ReadonlyArray<string> {
  const frame = frameOf(after)
  const isKept = before !== undefined && frameOf(before).join() === frame.join()
  const old = new Map(isKept ? before.flatMap(({ targets }) => [...targets]) : [])
  const wanted = new Map(after.flatMap(({ targets }) => [...targets]))

  const changes = [...new Set([...old.keys(), ...wanted.keys()])].flatMap((virtualIp) => {
    const addresses = wanted.get(virtualIp) ?? []
    return addresses.join() === (old.get(virtualIp) ?? []).join() ? [] : balance(virtualIp, addresses)
  })
  return isKept ? changes : [`table ${standbyTable} {}`, `delete table ${standbyTable}`, ...frame, ...changes]
}

/** The commands that create the table, without its services. */
function frameOf(networks: ReadonlyArray<StandbyNetwork>): ReadonlyArray<string> {
  if (networks.length === 0) return []
  const chain = (
    name: string,
    hook: string,
    rules: (network: StandbyNetwork) => string | ReadonlyArray<string>,
  ): ReadonlyArray<string> => [`chain ${name} {`, `type ${hook};`, ...networks.flatMap(rules), "}"]
  const isWithin = ({ bridge, subnet }: StandbyNetwork): string => `iifname ${bridge} ip daddr ${subnet}`
  const isBalanced = ({ bridge, subnet, node }: StandbyNetwork): string =>
    `oifname ${bridge} ip saddr ${subnet} ct status dnat ct original ip daddr ${subnet} ct original ip daddr != ${node}`
  const fit = ({ bridge, subnet, vxlanMtu }: StandbyNetwork): ReadonlyArray<string> => {
    const isForwarded = `iifname ${bridge} ct status dnat ct original ip daddr ${subnet}`
    return vxlanMtu === undefined ? [] : [`${isForwarded} ${limitSegments(vxlanMtu)}`]
  }
  return [
    `table ${standbyTable} {`,
    "map services { type ipv4_addr : verdict; }",
    "chain closed { meta l4proto tcp reject with tcp reset; drop; }",
    ...chain("balance", "nat hook prerouting priority -120", (on) => `${isWithin(on)} ip daddr vmap @services`),
    ...chain("fit", "filter hook prerouting priority -80", fit),
    // Without this SNAT, replies would cross the bridge directly, and not be translated back to the virtual IP.
    ...chain("leave", "nat hook postrouting priority 90", (on) => `${isBalanced(on)} snat to ${on.node}`),
    // A service without tasks must not lead to the host's own servers. The host can send no ICMP from a virtual IP.
    ...chain("refuse", "filter hook input priority -20", (on) => `${isWithin(on)} fib daddr type unicast jump closed`),
    "}",
  ]
}

function balance(virtualIp: string, addresses: ReadonlyArray<string>): ReadonlyArray<string> {
  const name = `to-${virtualIp.replaceAll(".", "-")}`
  const chain = `${standbyTable} ${name}`
  const element = `${standbyTable} services { ${virtualIp} : jump ${name} }`
  if (addresses.length === 0) return [`delete element ${element}`, `flush chain ${chain}`, `delete chain ${chain}`]
  return [
    `add chain ${chain}`,
    `flush chain ${chain}`,
    `add rule ${chain} ${inTurn(addresses)}`,
    `add element ${element}`,
  ]
}
