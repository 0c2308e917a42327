import { macOf } from "../../../core/ip.ts"
import { groupRoutes, type IngressRoute, isRange, type RouteGroup } from "../ingress/routes.ts"
import { limitSegments } from "./packet-sizes.ts"
import { PortSets, rangesTable } from "./port-ranges.ts"
import { taskProbePort } from "./prober.ts"
import { tableName } from "./virtual-ips.ts"

/** What this host forwards to the ingress network. */
export interface PublishedPorts {
  /** The ingress network's bridge on this host. */
  readonly bridge: string
  readonly subnet: string
  /** The address that ports are published on. "::" and "0.0.0.0" mean all of this host's. */
  readonly host: string
  readonly routes: ReadonlyArray<IngressRoute>
  /**
   * The range of source ports for connections that this host forwards (source-ports.ts). If undefined, clients keep
   * theirs.
   */
  readonly sourcePorts: string | undefined
  /**
   * The IDs of the nodes that are reached through VXLAN. `vxlanMtu` is the largest packet for their tasks, and `mtu`
   * for all others.
   */
  readonly sizes: { readonly vxlanNodes: ReadonlySet<string>; readonly vxlanMtu: number; readonly mtu: number }
}

/** The packet mark, and the number of the routing table, of what this host sends to the ingress network. */
export const ingressMark = 0xdd01

/**
 * The nftables rules of a host, by table: a new connection to a published port goes to one of the service's active
 * endpoints, in turn, and keeps its source address. A port with an endpoint that is not on the ingress network is left
 * to the daemon, which listens on it, and so are clients at 127.0.0.1.
 */
export function publishedPortTables(ports: PublishedPorts): ReadonlyMap<string, string> {
  const groups = groupRoutes(ports.routes)
  return new Map([
    [tableName, mainRules(ports, groups)],
    [rangesTable, rangeRules(ports.host, groups.filter(isRange))],
  ])
}

/** Ports that share their rules. */
interface Selection {
  readonly route: IngressRoute
  /** A port number, or the name of a set. */
  readonly ports: string
  /** What follows the address in `dnat`, for a target with this port. */
  readonly translation: (port: number) => string
}

const isForwarded = ({ targets }: IngressRoute): boolean =>
  targets.length > 0 && targets.every(({ address }) => address !== undefined)

function portRules(host: string, all: ReadonlyArray<Selection>) {
  const isEverywhere = host === "::" || host === "0.0.0.0"
  const isIpv4 = isEverywhere || !host.includes(":")
  const own = `ip daddr != 127.0.0.0/8 ${isEverywhere ? "fib daddr type local" : `ip daddr ${host}`}`
  const match = ({ route, ports }: Selection): string => `${own} ${route.protocol} dport ${ports}`
  const forwarded = all.filter(({ route }) => isIpv4 && isForwarded(route))
  const opening = all.filter(({ route }) => isIpv4 && route.isOpening)
  return {
    redirect: forwarded.flatMap((selection) => balancingRules(selection).map((rule) => `${match(selection)} ${rule}`)),
    mark: forwarded.map((selection) => `${match(selection)} meta mark set ${ingressMark}`),
    // A client retransmits a dropped packet, and by then there may be a task.
    hold: opening.map((selection) => `iifname != lo ${match(selection)} ct state new drop`),
  }
}

/** The rules of the table of ranges, or "" if no range needs any. */
function rangeRules(host: string, ranges: ReadonlyArray<RouteGroup>): string {
  const sets = new PortSets()
  const selections = ranges
    .filter(([route]) => route.isOpening || isForwarded(route))
    .map(
      (group): Selection => ({
        route: group[0],
        ports: sets.published(group),
        translation: (port) => sets.translation(group, port),
      }),
    )
  if (selections.length === 0) return ""
  const { redirect, mark, hold } = portRules(host, selections)
  const lines = [
    ...sets.declarations,
    ...chain("nat hook prerouting priority -101", redirect),
    ...chain("nat hook output priority -101", redirect),
    ...chain("route hook output priority -150", mark),
    ...chain("filter hook prerouting priority -150", hold),
  ]
  return table(rangesTable, lines, "delete")
}

function mainRules(
  { bridge, subnet, host, sourcePorts, sizes }: PublishedPorts,
  groups: ReadonlyArray<RouteGroup>,
): string {
  const selections = groups
    .filter((group) => !isRange(group))
    .flat()
    .map(
      (route): Selection => ({
        route,
        ports: String(route.publishedPort),
        translation: (port) => ` : ${port + (route.shift ?? 0)}`,
      }),
    )
  const { redirect, mark, hold } = portRules(host, selections)
  // The failure detector's probes take the same route as published ports.
  const markProbes = `ip daddr ${subnet} meta l4proto { tcp, udp } th dport ${taskProbePort} meta mark set ${ingressMark}`
  // The ICMP error for a task's reply that is too large for its path also takes the route of published ports.
  const markErrors = `ip daddr ${subnet} icmp type destination-unreachable ct status dnat ct direction original meta mark set ${ingressMark}`
  const divide = (protocol: string): string =>
    `oifname ${bridge} ct status dnat meta l4proto ${protocol} snat to :${sourcePorts}`
  const fit = sizeRules(subnet, groups, sizes)
  return table(tableName, [
    ...chain("nat hook prerouting priority -101", redirect),
    ...chain("nat hook output priority -101", redirect),
    // The subnet has no route on the host: another network nearby may use it too.
    ...chain("filter hook prerouting priority -90", [
      `ip daddr ${subnet} ct status dnat meta mark set ${ingressMark}`,
      ...fit,
    ]),
    ...chain("route hook output priority -150", [...mark, markProbes, markErrors]),
    ...chain("filter hook output priority -90", [
      // While the route to the ingress network is missing, clients should retransmit instead of failing.
      `icmp type destination-unreachable icmp code != frag-needed ct state related ct reply ip saddr ${subnet} drop`,
      ...fit,
    ]),
    ...chain("filter hook prerouting priority -150", hold),
    ...chain("nat hook postrouting priority 110", sourcePorts === undefined ? [] : ["tcp", "udp"].map(divide)),
    // Only connections to published ports are forwarded into the ingress network, and only their replies out of it.
    ...chain("filter hook forward priority 0", [
      `meta mark ${ingressMark} oifname != ${bridge} drop`,
      "ct status dnat accept",
      `iifname ${bridge} oifname ${bridge} accept`,
      `iifname ${bridge} drop`,
      `oifname ${bridge} drop`,
    ]),
  ])
}

/** Makes the TCP packets of both directions fit their path (packet-sizes.ts). */
function sizeRules(
  subnet: string,
  groups: ReadonlyArray<RouteGroup>,
  { vxlanNodes, vxlanMtu, mtu }: PublishedPorts["sizes"],
): ReadonlyArray<string> {
  const targets = groups.flatMap(([route]) => route.targets).filter(({ nodeId }) => vxlanNodes.has(nodeId))
  const far = [...new Set(targets.flatMap(({ address }) => address ?? []))]
  const leadsTo = (tasks: string): string => `ct status dnat ct reply ip saddr ${tasks}`
  return [
    `${leadsTo(subnet)} ${limitSegments(mtu)}`,
    ...(far.length > 0 ? [`${leadsTo(`{ ${far.join(", ")} }`)} ${limitSegments(vxlanMtu)}`] : []),
  ]
}

/** One rule for each target port, which takes its share of the connections that the rules before it leave. */
function balancingRules({ route: { targets }, translation }: Selection): ReadonlyArray<string> {
  let left = targets.length
  return [...new Set(targets.map(({ port }) => port))].map((port) => {
    const own = targets.filter((target) => target.port === port)
    const share = own.length < left ? `numgen inc mod ${left} < ${own.length} ` : ""
    left -= own.length
    const addresses = own.map(({ address }, i) => `${i} : ${address}`).join(", ")
    return `${share}dnat to numgen inc mod ${own.length} map { ${addresses} }${translation(port)}`
  })
}

/** The interface of the ingress network in a container. */
export const ingressInterface = "ingress"

/**
 * The mark of connections that came through the node with this ingress address, and the number of the routing table of
 * their answers.
 */
export const markOf = (address: string): number =>
  address.split(".").reduce((number, part) => number * 256 + Number(part), 0)

/**
 * The nftables rules of a container on the ingress network: replies return through the node that forwarded the request,
 * because only that node can reverse its NAT. `local` is the address from which the container answers the outside.
 */
export function ingressContainerRules(address: string, local: string, nodes: ReadonlyArray<string>): string {
  const marks = nodes.map((node) => `${macOf(node)} : ${markOf(node)}`).join(", ")
  return table(`${tableName}-ingress`, [
    ...chain("filter hook prerouting priority -150", [
      `iifname ${ingressInterface} ct mark set ether saddr map { ${marks} }`,
      `iifname ${ingressInterface} ct mark 0 drop`,
    ]),
    ...chain("nat hook prerouting priority -100", [`iifname ${ingressInterface} ip daddr ${address} dnat to ${local}`]),
    ...chain("route hook output priority -150", ["ct direction reply ct mark != 0 meta mark set ct mark"]),
    ...chain("filter hook output priority 0", [
      `oifname ${ingressInterface} ct direction original reject with icmp type net-unreachable`,
    ]),
  ])
}

/** The commands that replace a table's rules. Its named sets are removed only if `clear` is "delete". */
const table = (name: string, lines: ReadonlyArray<string>, clear: "flush" | "delete" = "flush"): string =>
  [`table ip ${name} {}`, `${clear} table ip ${name}`, `table ip ${name} {`, ...lines, "}"].join("\n")

/** A base chain, named after its type, hook and priority. */
const chain = (place: string, rules: ReadonlyArray<string>): ReadonlyArray<string> => [
  `chain ${place.replace(/ hook | priority -?/g, "-")} {`,
  `type ${place};`,
  ...rules,
  "}",
]
