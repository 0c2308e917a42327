import { addressText, macOf, withoutPrefix } from "../../../core/ip.ts"
import type { Network } from "../../../core/model/network.ts"
import { vxlanType } from "../host/kernel.ts"
import type { HostState, WantedDevice, WantedHost } from "../host/state.ts"
import type { Peer } from "../record.ts"
import type { NetworkView } from "../view.ts"
import { type DataPath, mtuOf } from "./data-path.ts"
import { outdatedMacs } from "./learnt-macs.ts"

const prefix = "dv-"

/** The name of a network's VXLAN device. It fits into an interface name's 15 characters. */
export const deviceName = (networkId: string): string => `${prefix}${networkId.slice(0, 12)}`

/**
 * The name of the engine's bridge of a network. It is the same for all nodes that share an engine, so that they cannot
 * create the network twice at once.
 */
export const bridgeName = (networkId: string): string => `dd-${networkId.slice(0, 12)}`

export interface Overlay {
  readonly view: NetworkView
  readonly network: Network
  /** This node's record on the network. */
  readonly own: Peer
  readonly path: DataPath
  /** The network's bridge on this host. */
  readonly bridge: string
  readonly device: string
  readonly have: HostState
}

/** The VXLAN device that joins a bridge to those of other hosts. */
export function vxlanDevice({ view, network, own, path, bridge, device, have }: Overlay): WantedDevice {
  const { local, port, hosts } = path
  return {
    type: vxlanType({ id: network.Allocation?.VNI ?? 0, local, port }),
    mtu: mtuOf(network),
    master: bridge,
    peers: new Set(hosts.values()),
    outdated: outdatedMacs(view, own, hosts, have.devices.get(device)?.learnt ?? new Map()),
  }
}

/**
 * The devices of an overlay on the engine's bridge. The bridge keeps only the node's current addresses, because former
 * ones may be reassigned. MAC addresses derive from IP addresses, so ARP caches stay valid when an address moves.
 */
export const overlayDevices = (overlay: Overlay): WantedHost["devices"] => {
  const { own, bridge, device } = overlay
  const addresses = [own.address, own.address6 ?? ""].filter((one) => one !== "").map(addressText)
  return new Map([
    [bridge, { mac: macOf(withoutPrefix(own.address)), addresses: new Set(addresses) }],
    [device, vxlanDevice(overlay)],
  ])
}

/** Whether a device is the engine's bridge of a network. */
export const isEngineBridge = (name: string): boolean => /^dd-[a-z0-9]{12}$/.test(name)

/**
 * Cleans up after networks that the node is not on: their bridges lose their addresses, and their VXLAN devices are
 * removed. The engine keeps a bridge as long as stopped containers are on it, and gives it its former address whenever
 * it starts.
 */
export function leftovers(have: HostState, isOn: (device: string) => boolean): WantedHost["devices"] {
  const names = [...have.devices.keys()]
  const bridges = names.filter((name) => isEngineBridge(name) && !isOn(name.replace("dd-", prefix)))
  const joined = names.filter((name) => name.startsWith(prefix) && !isOn(name))
  return new Map<string, WantedDevice | "gone">([
    ...bridges.map((name) => [name, { addresses: new Set<string>() }] as const),
    ...joined.map((name) => [name, "gone"] as const),
  ])
}

/** Bridges of the cluster's networks that are not among those that the engine knows. */
export const strayBridges = (devices: HostState["devices"], known: ReadonlySet<string>): ReadonlyArray<string> =>
  [...devices.keys()].filter((name) => isEngineBridge(name) && !known.has(name))
