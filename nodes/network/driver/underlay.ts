import { catchAllPrefix } from "../../../core/model/host-addresses.ts"
import { formatSubnet, overlap, parseSubnet, type Subnet } from "../../../scheduler/allocator/address-space.ts"
import type { HostRoute } from "../host/routes.ts"
import type { HostState } from "../host/state.ts"
import type { Nat } from "./data-path.ts"
import { isEngineBridge } from "./overlay.ts"
import { taskProbePort } from "./prober.ts"

/*
 * A bridge gives its host a route to the whole subnet of its overlay, which hides whatever else has addresses there.
 * The underlay table has the routes that the host would use without the bridge, and rules decide which packets take
 * them.
 */

export const underlayTable = 0xdd02
/** The table that routes probes of tasks to the bridge of a colliding subnet. */
export const probeTable = 0xdd03

/** The priority of the rules: after those of VPNs and of the ingress network, and before the main table. */
const preference = "pref 32000"
const probePreference = "pref 31999"

/** How the nodes of the cluster reach each other. */
export interface Underlay {
  /** The addresses of the nodes that this one knows. */
  readonly nodeAddresses: ReadonlyArray<string>
  /** The TCP port at which this node accepts new nodes, if it is a manager. */
  readonly joinPort?: number
  readonly nat?: Nat
}

/** An overlay network that has a bridge on this host. */
export interface LocalOverlay {
  /** The overlay's subnet, in CIDR form. */
  readonly subnet: string
  readonly bridge: string
  /** The addresses in the overlay that the host has to reach: its containers, and other nodes. */
  readonly members: () => ReadonlyArray<string>
}

/** What else is in the subnet of an overlay. */
export interface Collision {
  readonly nodeAddresses: ReadonlyArray<string>
  readonly routes: ReadonlyArray<HostRoute>
}

export function findCollision(
  subnet: string,
  routes: ReadonlyArray<HostRoute>,
  nodeAddresses: ReadonlyArray<string>,
): Collision | undefined {
  const isSpecific = (route: HostRoute): boolean => prefixLength(route.subnet) > catchAllPrefix
  const collision = {
    nodeAddresses: addressesIn(subnet, nodeAddresses),
    routes: routes.filter((route) => overlaps(subnet, route.subnet) && isSpecific(route)),
  }
  return collision.nodeAddresses.length + collision.routes.length > 0 ? collision : undefined
}

export function describeCollision({ nodeAddresses, routes }: Collision): string {
  const [address] = nodeAddresses
  const [route] = routes
  const parts = [
    ...(address ? [`contains ${address}, the address of a node`] : []),
    ...(route ? [`overlaps this host's route to ${route.subnet} on ${route.device}`] : []),
  ]
  return parts.join(", and ")
}

type Routing = Pick<HostState, "rules" | "routes">

/** The rules and routes that keep the host's own networks reachable beside these overlays. */
export function underlayRouting(
  overlays: ReadonlyArray<LocalOverlay>,
  { nodeAddresses, joinPort }: Underlay,
  hostRoutes: ReadonlyArray<HostRoute>,
): Routing {
  const rules = new Set<string>()
  const routes = new Map<string, string>()
  const probeRoutes: Array<string> = []
  const reserved = new Set([...nodeAddresses, ...hostRoutes.flatMap(({ gateway }) => gateway ?? [])])
  for (const { subnet, bridge, members } of overlays) {
    const isColliding = findCollision(subnet, hostRoutes, nodeAddresses) !== undefined
    const without = routesWithoutBridge(subnet, hostRoutes)
    if (without.size === 0 || (!isColliding && joinPort === undefined)) continue
    if (isColliding) {
      // The host keeps the whole subnet, except for the addresses that it needs in the overlay.
      rules.add(`${preference} to ${subnet} lookup ${underlayTable}`)
      for (const member of members()) if (!reserved.has(member)) routes.set(`${member}/32`, `dev ${bridge}`)
      // This rule has no "iif lo". With that, a strict reverse path filter ignores the port and drops the responses.
      rules.add(`${probePreference} to ${subnet} ipproto 6 dport ${taskProbePort} lookup ${probeTable}`)
      probeRoutes.push(`${subnet} dev ${bridge} table ${probeTable}`)
    }
    // Replies from the join port always take the underlay, because a joining host's address is not known yet.
    if (joinPort !== undefined) rules.add(`${preference} iif lo ipproto 6 sport ${joinPort} lookup ${underlayTable}`)
    for (const [destination, nextHop] of without) routes.set(destination, nextHop)
  }
  return { rules, routes: new Set([...routes].map(routeText).concat(probeRoutes)) }
}

/**
 * What to add to a host whose daemon has not reached a manager yet: a bridge that an earlier process left may hide the
 * managers. Nothing is removed, because the members of the overlays are not known.
 */
export function routingToManagers({ nodeAddresses }: Underlay, have: HostState): Routing {
  const rules = new Set(have.rules)
  const routes = new Set(have.routes)
  const bridges = [...have.devices].filter(([name]) => isEngineBridge(name))
  for (const own of bridges.flatMap(([, { addresses }]) => [...addresses].flatMap((one) => parseSubnet(one) ?? []))) {
    const hidden = addressesIn(formatSubnet(own), nodeAddresses)
    const without = hidden.length > 0 ? [...routesWithoutBridge(formatSubnet(own), have.hostRoutes)] : []
    for (const route of without) routes.add(routeText(route))
    if (without.length > 0) for (const one of hidden) rules.add(`${preference} to ${one}/32 lookup ${underlayTable}`)
  }
  return { rules, routes }
}

/** The next hop for each part of a subnet, as the main table has it without the cluster's bridges. */
function routesWithoutBridge(subnet: string, hostRoutes: ReadonlyArray<HostRoute>): ReadonlyMap<string, string> {
  const overlapping = hostRoutes
    .filter((route) => overlaps(subnet, route.subnet))
    .map((route) => ({ ...route, prefix: prefixLength(route.subnet) }))
  // The best route comes last, and replaces the others: the longest prefix, then the lowest metric.
  overlapping.sort((a, b) => a.prefix - b.prefix || b.metric - a.metric)
  return new Map(
    overlapping.map(({ subnet: own, prefix, gateway, device }) => [
      prefix > prefixLength(subnet) ? own : subnet,
      gateway ? `via ${gateway} dev ${device} onlink` : `dev ${device}`,
    ]),
  )
}

const routeText = ([destination, nextHop]: readonly [string, string]): string =>
  `${destination} ${nextHop} table ${underlayTable}`

const prefixLength = (subnet: string): number => Number(subnet.split("/")[1])

const addressesIn = (subnet: string, addresses: ReadonlyArray<string>): ReadonlyArray<string> =>
  addresses.filter((address) => overlaps(subnet, address)).sort()

/**
 * A cache of parsed subnets. Each change of the host compares every overlay with every node and route, and parsing
 * takes longer than comparing.
 */
const parsed = new Map<string, Subnet | undefined>()
const parsed_max = 20_000

/** Parses an IPv4 subnet, or an address as a subnet of one. */
function parse(text: string): Subnet | undefined {
  if (parsed.size >= parsed_max) parsed.clear()
  if (!parsed.has(text)) parsed.set(text, parseSubnet(text.includes("/") ? text : `${text}/32`))
  return parsed.get(text)
}

function overlaps(subnet: string, other: string): boolean {
  const first = parse(subnet)
  const second = parse(other)
  return first !== undefined && second !== undefined && overlap(first, second)
}
