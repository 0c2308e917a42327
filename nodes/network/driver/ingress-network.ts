import * as Effect from "effect/Effect"
import { addressText, macOf, withoutPrefix } from "../../../core/ip.ts"
import { orReport } from "../../../core/or-report.ts"
import { unnumbered } from "../host/changes.ts"
import type { HostState, WantedHost } from "../host/state.ts"
import type { IngressRoute } from "../ingress/routes.ts"
import type { Peer } from "../record.ts"
import type { FrameTunnel } from "../tunnel/frame-tunnel.ts"
import type { NetworkView } from "../view.ts"
import { applyRules, type HostNetworkError, hostCommand } from "./commands.ts"
import { dataPathOf, directPeers, mtuOf, type Nat } from "./data-path.ts"
import { deviceName, vxlanDevice } from "./overlay.ts"
import { forwardedMtu } from "./packet-sizes.ts"
import { rangesTable } from "./port-ranges.ts"
import { ingressContainerRules, ingressInterface, ingressMark, markOf, publishedPortTables } from "./published-ports.ts"
import { sourcePortRange, zoneRules } from "./source-ports.ts"
import { tableName } from "./virtual-ips.ts"

export interface IngressNetworkOptions {
  readonly view: NetworkView
  /** Returns this node's record on a network, or undefined while it is not on it. */
  readonly own: (networkId: string) => Peer | undefined
  /** The address that ports are published on. */
  readonly host: string
  readonly tunnel: FrameTunnel
  /** Whether the kernel has conntrack zones. */
  readonly hasZones: boolean
}

/** A container that may be behind a published port. */
export interface PublishedContainer {
  readonly id: string
  readonly pid: number
  readonly taskId: string
}

/**
 * This host's ingress network: a bridge outside the engine, connected to those of other hosts. The kernel forwards
 * published ports to it, so containers see the client's address.
 */
export interface IngressNetwork {
  /**
   * The state that this host needs to forward exactly these ports. Without published ports there is no ingress network.
   */
  readonly parts: (routes: ReadonlyArray<IngressRoute>, have: HostState, nat?: Nat) => WantedHost
  /** Connects a container to the network, if its task has an address there. */
  readonly attach: (container: PublishedContainer) => Effect.Effect<void, HostNetworkError>
  readonly isAttached: (container: PublishedContainer) => boolean
  /** Whether this node has only a range of the source ports, because the tasks of some node have no zones. */
  readonly dividesSourcePorts: () => boolean
}

export const ingressBridge = "dd-ingress"
const bridge = ingressBridge
/** The VXLAN device of the ingress network. */
export const ingressDevice = deviceName("ingress")

/**
 * The link-local address at which a node answers on the bridge. The host may use the ingress network's own addresses
 * for something else.
 */
export const linkLocal = (address: string): string => `fe80::${address}`

const mark = `0x${ingressMark.toString(16)}`

/**
 * The routing rules for the ingress network's addresses. The first only applies to packets for published ports. The
 * second is a fallback, for the addresses that responses come from.
 */
const hostRules = new Set([`pref 30000 fwmark ${mark} lookup ${ingressMark}`, `pref 40000 lookup ${ingressMark}`])

/**
 * The setting of the bridge's reverse path filter. It must be loose, because packets come from addresses to which this
 * interface has no route.
 */
const reversePath = `net/ipv4/conf/${bridge}/rp_filter`
const looseReversePath = "2"

/** The setting for IP forwarding. The engine turns it on when it starts. */
const forwarding = "net/ipv4/ip_forward"

/** The kernel settings that the network needs. */
export const ingressSettings: ReadonlyArray<string> = [reversePath, forwarding]

export function makeIngressNetwork({ view, own, host, tunnel, hasZones }: IngressNetworkOptions): IngressNetwork {
  /** The names of the host's ends of containers' veth pairs; undefined while there is no network. */
  let ports: Set<string> | undefined
  /** Whether IP forwarding has been seen turned on. From then on, it is kept on. */
  let forwards = false
  /** The network's ID in the cluster. */
  let joined: string | undefined
  /** The configuration that each container last got. */
  const attached = new WeakMap<PublishedContainer, string>()

  const place = () => {
    const id = view.networks.find((networkId) => view.network(networkId)?.Spec.Ingress)
    const network = id === undefined ? undefined : view.network(id)
    const allocation = network?.Allocation
    const node = id === undefined ? undefined : own(id)
    const subnet = allocation?.IPAM.Config?.[0]?.Subnet
    if (network === undefined || allocation === undefined || node === undefined || subnet === undefined)
      return undefined
    if (!view.services(network.ID).some(({ ports }) => ports !== undefined)) return undefined
    const peers = view.peers(network.ID)
    const nodes = peers.map((peer) => withoutPrefix(peer.address)).sort((a, b) => markOf(a) - markOf(b))
    const address = withoutPrefix(node.address)
    return { network, vni: allocation.VNI, subnet, node, address, peers, nodes }
  }

  const dividesSourcePorts = (): boolean => place()?.peers.some((peer) => !peer.takesAnySourcePort) ?? false

  const parts = (routes: ReadonlyArray<IngressRoute>, have: HostState, nat?: Nat): WantedHost => {
    const here = place()
    forwards ||= have.settings.get(forwarding) === "1"
    const own = [...have.devices].filter(([, { type, master }]) => type === "veth" && master === bridge)
    if (!have.isExpected || ports === undefined) ports = new Set(own.map(([name]) => name))
    if (routes.length === 0 || here === undefined) {
      ports = undefined
      if (joined !== undefined) tunnel.leave(joined)
      return {
        devices: new Map([...own.map(([name]) => name), ingressDevice, bridge].map((name) => [name, "gone"])),
        rules: new Set(),
        routes: new Set(),
        passable: new Set(),
        tables: new Map([
          [tableName, ""],
          [rangesTable, ""],
        ]),
      }
    }
    const { network, node, address, subnet, nodes } = here
    joined = network.ID
    const path = dataPathOf(tunnel, network, node, here.peers, nat)
    const vxlan = vxlanDevice({ view, network, own: node, path, bridge, device: ingressDevice, have })
    // Includes inactive endpoints, whose open connections must continue.
    const known = view.byNetwork().get(network.ID) ?? []
    const endpoints = known.flatMap((entry) =>
      entry.kind === "endpoint" && entry.address !== "" ? [entry.address] : [],
    )
    const vxlanNodes = new Set(directPeers(network, node, here.peers).map(({ nodeId }) => nodeId))
    const sizes = { vxlanNodes, vxlanMtu: forwardedMtu(network), mtu: mtuOf(network) }
    const sourcePorts = dividesSourcePorts() ? sourcePortRange(nodes.indexOf(address)) : undefined
    const addresses = new Set([unnumbered, addressText(`${linkLocal(address)}/64`)])
    return {
      devices: new Map([
        [bridge, { type: "bridge", mtu: mtuOf(network), mac: macOf(address), addresses }],
        [ingressDevice, vxlan],
      ]),
      rules: hostRules,
      routes: new Set([`${subnet} dev ${bridge} table ${ingressMark}`]),
      neighbours: new Set(endpoints.map((address) => `${address} lladdr ${macOf(address)} dev ${bridge}`)),
      settings: new Map([[reversePath, looseReversePath], ...(forwards ? [[forwarding, "1"] as const] : [])]),
      passable: new Set([bridge]),
      tables: publishedPortTables({ bridge, subnet, host, routes, sourcePorts, sizes }),
    }
  }

  const attach = Effect.fnUntraced(function* (container: PublishedContainer) {
    const { id, pid, taskId } = container
    const here = place()
    const endpoint = here && view.endpointOf(here.network.ID, taskId)
    if (here === undefined || ports === undefined || !endpoint?.address) return
    const { address } = endpoint
    const state = [address, ...here.nodes].join(" ")
    const device = deviceOf(id)
    if (attached.get(container) === state && ports.has(device)) return
    const mtu = mtuOf(here.network)
    const peer = `peer name ${ingressInterface} address ${macOf(address)} mtu ${mtu} netns ${pid}`
    yield* batch([`link add ${device} mtu ${mtu} type veth ${peer}`]).pipe(
      orReport("cannot add an ingress device", /File exists|No such process/),
    )
    yield* batch([`link set ${device} master ${bridge} up`])
    const via = (node: string): string => `default via ${node} dev ${ingressInterface} onlink`
    yield* batch(
      [
        `link set ${ingressInterface} up`,
        `address replace ${unnumbered} dev ${ingressInterface} scope link`,
        ...here.nodes.flatMap((node) => [
          `neigh replace ${node} lladdr ${macOf(node)} dev ${ingressInterface} nud permanent`,
          `route replace ${via(node)} table ${markOf(node)}`,
        ]),
        // Without this low-priority route, a container that has no default route could not respond.
        `route replace ${via(here.address)} metric 4000000000`,
      ],
      pid,
    )
    const rules = here.nodes.map((node) => `rule add pref 30000 fwmark ${markOf(node)} lookup ${markOf(node)}`)
    yield* batch(rules, pid).pipe(orReport("cannot add the ingress rules", /File exists|No such file/))
    // A host without a default route sends its ICMP errors from the dummy address, which the container has too.
    const settings = `cd /proc/sys/net/ipv4/conf/${ingressInterface}; echo ${looseReversePath} >rp_filter; echo 1 >accept_local`
    yield* hostCommand("sh", ["-ec", settings], { pid })
    const [route]: ReadonlyArray<{ readonly prefsrc?: string }> = JSON.parse(
      yield* hostCommand("ip", ["-j", "route", "get", "192.0.2.1"], { pid }),
    )
    if (route?.prefsrc === undefined) return
    const tables = [ingressContainerRules(address, route.prefsrc, here.nodes)]
    if (hasZones) tables.push(zoneRules(ingressInterface, here.nodes))
    yield* applyRules(tables.join("\n"), pid)
    attached.set(container, state)
    ports?.add(device)
  })

  return { parts, attach, dividesSourcePorts, isAttached: (container) => attached.has(container) }
}

const batch = (lines: ReadonlyArray<string>, pid?: number): Effect.Effect<string, HostNetworkError> =>
  hostCommand("ip", ["-force", "-batch", "-"], { input: lines.join("\n"), ...(pid !== undefined && { pid }) })

/** The name of the host's end of a container's interface. It fits into an interface name's 15 characters. */
const deviceOf = (containerId: string): string => `di-${containerId.slice(0, 12)}`
