import { isPublic, withoutPrefix } from "../../../core/ip.ts"
import type { Network } from "../../../core/model/network.ts"
import type { KernelOptions } from "../host/kernel.ts"
import type { HostState, WantedHost } from "../host/state.ts"
import type { IngressRoute } from "../ingress/routes.ts"
import { type Peer, vxlanPort } from "../record.ts"
import { tunnelParts, tunnelTable } from "../tunnel/device.ts"
import type { FrameTunnel } from "../tunnel/frame-tunnel.ts"
import type { NetworkView } from "../view.ts"
import { cutOffRules, cutOffTable } from "./cut-off.ts"
import { dataPathOf, directPeers, localAddressOf, type Nat } from "./data-path.ts"
import { flowsTable } from "./flow-mover.ts"
import { type IngressNetwork, ingressBridge, ingressDevice, ingressSettings } from "./ingress-network.ts"
import { isolationRules, isolationTable, type VxlanGuard } from "./isolation.ts"
import { bridgeName, deviceName, leftovers, overlayDevices } from "./overlay.ts"
import { forwardsByPathMtu } from "./packet-sizes.ts"
import { rangesTable } from "./port-ranges.ts"
import { ingressMark } from "./published-ports.ts"
import { standbyNetwork, standbyRouting, standbyRoutingTable } from "./standby-rules.ts"
import { type LocalOverlay, probeTable, type Underlay, underlayRouting, underlayTable } from "./underlay.ts"
import { tableName } from "./virtual-ips.ts"

/** The devices, tables and settings that the driver owns in the kernel. */
export const hostPlaces: KernelOptions = {
  ingress: ingressBridge,
  routingTables: [ingressMark, underlayTable, probeTable, standbyRoutingTable],
  tables: [tableName, tunnelTable, isolationTable, flowsTable, rangesTable, cutOffTable],
  settings: [...ingressSettings, forwardsByPathMtu],
}

/** This host's use of the swarm networks. */
export interface HostUses {
  readonly view: NetworkView
  readonly nodeId: string
  /**
   * Whether the node has been on a multi-host network. If nodes share a host instead, the engine manages its bridges.
   */
  readonly isOwnHost: boolean
  readonly tunnel: FrameTunnel
  /** The engine's bridges of networks that containers here are on, by network ID. */
  readonly bridges: ReadonlyMap<string, string>
  /** Networks that no container here needs any more. */
  readonly unused: ReadonlySet<string>
  readonly ingress: IngressNetwork
  /** The published ports that the kernel forwards; undefined until they are known. */
  readonly routes: ReadonlyArray<IngressRoute> | undefined
  readonly underlay: Underlay
  /** The rules of the host's table of UDP flows, or "" if it needs none. */
  readonly flowRules: string
}

/**
 * This node's record on a network. Undefined for a node on a loopback address, which shares its host and bridges with
 * others.
 */
export function ownPeer(view: NetworkView, nodeId: string, networkId: string): Peer | undefined {
  const own = view.peer(networkId, nodeId)
  return own?.dataPathAddr.startsWith("127.") ? undefined : own
}

/**
 * The desired state of a host outside any swarm. Bridges are kept: they belong to the engine, and other nodes may share
 * them.
 */
export function emptyHost(ingress: IngressNetwork, have: HostState): WantedHost {
  const overlays = [...leftovers(have, () => false)].filter(([, device]) => device === "gone")
  const ports = ingress.parts([], have)
  const tunnel = tunnelParts(undefined)
  return {
    ...ports,
    devices: new Map([...tunnel.devices, ...overlays, ...ports.devices]),
    tables: new Map([...ports.tables, [flowsTable, ""]]),
    guards: new Map([...(tunnel.guards ?? []), [isolationTable, ""], [cutOffTable, ""]]),
  }
}

/**
 * The overlays that have a bridge on this host. They are found in the kernel and not in `bridges`, because a daemon
 * that has just started finds its containers one by one.
 */
export function localOverlays(
  { view, nodeId, unused }: HostUses,
  have: HostState,
): ReadonlyArray<LocalOverlay & { readonly network: Network }> {
  return view.networks.flatMap((id) => {
    const network = view.network(id)
    const subnet = network?.Allocation?.IPAM.Config?.[0]?.Subnet
    const bridge = bridgeName(id)
    if (!network || !subnet || unused.has(id) || !ownPeer(view, nodeId, id) || !have.devices.has(bridge)) return []
    const members = () => [
      ...view.peers(id).flatMap((peer) => (peer.nodeId === nodeId ? [] : [withoutPrefix(peer.address)])),
      ...view.endpoints(id).flatMap((one) => (one.nodeId === nodeId && one.address !== "" ? [one.address] : [])),
    ]
    return [{ network, subnet, bridge, members }]
  })
}

/**
 * The desired kernel state of this host. It is computed from the present state of the view and the host, not from their
 * changes.
 */
export function wantedHost(uses: HostUses, have: HostState): WantedHost {
  const { view, nodeId, tunnel, bridges, unused, routes } = uses
  const used = view.networks.filter((id) => !unused.has(id))
  const on = new Set([ingressDevice, ...used.map(deviceName)])
  const devices = new Map(uses.isOwnHost ? leftovers(have, (device) => on.has(device)) : [])
  for (const [id, bridge] of bridges) {
    const network = view.network(id)
    const own = ownPeer(view, nodeId, id)
    if (network === undefined) tunnel.leave(id)
    if (network?.Allocation === undefined || own === undefined) continue
    const path = dataPathOf(tunnel, network, own, view.peers(id), uses.underlay.nat)
    // The bridge was removed. The engine recreates it for the next container, so skip it and continue with the other
    // networks.
    if (!have.devices.has(bridge)) continue
    const made = overlayDevices({ view, network, own, path, bridge, device: deviceName(id), have })
    for (const [name, device] of made) devices.set(name, device)
  }
  const ingress = routes && uses.ingress.parts(routes, have, uses.underlay.nat)
  // This must come last: the code above determines which networks use the tunnel.
  const parts = tunnel.parts()
  const wanted = {
    ...(ingress ?? { tables: new Map() }),
    ...(parts.guards && { guards: parts.guards }),
    devices: new Map([...parts.devices, ...devices, ...(ingress?.devices ?? [])]),
  }
  return uses.isOwnHost ? withHostProtection(wanted, uses, have) : wanted
}

function standbyRoutingOn(id: string, { view, nodeId }: HostUses, have: HostState) {
  const network = standbyNetwork(view, ownPeer(view, nodeId, id))
  if (network === undefined || !have.devices.get(network.bridge)?.isUp) return undefined
  const containers = view.endpoints(id).filter((endpoint) => endpoint.nodeId === nodeId)
  return standbyRouting(
    network,
    containers.flatMap(({ address }) => address || []),
  )
}

/**
 * The guard of this host's VXLAN port, which has no authentication. There is none if the node exchanges VXLAN at a
 * public address, as with `--data-path vxlan`.
 */
export function vxlanGuardOf(view: NetworkView, nodeId: string, nat?: Nat): VxlanGuard | undefined {
  const records = view.networks.flatMap((id) => ownPeer(view, nodeId, id) ?? [])
  const [first] = records
  if (first === undefined) return undefined
  const port = first.dataPathPort ?? vxlanPort
  const vnis = view.networks.flatMap((id) => view.network(id)?.Allocation?.VNI ?? [])
  if (records.some(({ isTunnelled }) => isTunnelled)) return { port, vnis, admits: "tunnel" }

  const peers = records.flatMap((own) => directPeers(view.network(own.networkId), own, view.peers(own.networkId)))
  const addresses = new Set([localAddressOf(first, nat), ...[first, ...peers].map(({ dataPathAddr }) => dataPathAddr)])
  return [...addresses].some(isPublic) ? undefined : { port, vnis, admits: "private" }
}

/** Adds what keeps the overlays out of the host's own networks and servers. */
function withHostProtection(wanted: WantedHost, uses: HostUses, have: HostState): WantedHost {
  const overlays = localOverlays(uses, have)
  const routing = underlayRouting(overlays, uses.underlay, have.hostRoutes)
  const standby = overlays.flatMap(({ network }) => standbyRoutingOn(network.ID, uses, have) ?? [])
  const internal = overlays.filter(({ network }) => network.Spec.Internal).map(({ bridge }) => bridge)
  // Until the published ports are known, the ingress network stays as it is.
  const ingress = wanted.devices.get(ingressBridge) ?? have.devices.get(ingressBridge) ?? "gone"
  const ofIngress = (all: ReadonlySet<string>) => [...all].filter((rule) => rule.endsWith(` ${ingressMark}`))
  const hasVxlan = [ingressDevice, ...uses.view.networks.map(deviceName)].some(
    (name) => (wanted.devices.get(name) ?? have.devices.get(name) ?? "gone") !== "gone",
  )
  const guard = hasVxlan ? vxlanGuardOf(uses.view, uses.nodeId, uses.underlay.nat) : undefined
  const isolation = isolationRules(internal.sort(), ingress === "gone" ? undefined : ingressBridge, guard)
  // The host's own packets to a published port still name the interface that they had before their translation.
  const matchOf = (id: string): string =>
    uses.view.network(id)?.Spec.Ingress ? `meta mark ${ingressMark}` : `oifname ${bridgeName(id)}`
  const cutOff = cutOffRules(uses.view, uses.nodeId, uses.view.networks, matchOf)
  return {
    ...wanted,
    rules: new Set([
      ...(wanted.rules ?? ofIngress(have.rules)),
      ...routing.rules,
      ...standby.flatMap(({ rules }) => [...rules]),
    ]),
    routes: new Set([
      ...(wanted.routes ?? ofIngress(have.routes)),
      ...routing.routes,
      ...standby.flatMap(({ routes }) => [...routes]),
    ]),
    settings: new Map([...(wanted.settings ?? []), ...(hasVxlan ? [[forwardsByPathMtu, "1"] as const] : [])]),
    tables: new Map([...wanted.tables, ...(uses.routes ? [[flowsTable, uses.flowRules] as const] : [])]),
    guards: new Map([...(wanted.guards ?? []), [isolationTable, isolation], [cutOffTable, cutOff]]),
  }
}
