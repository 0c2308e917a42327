import type { Network } from "../../../core/model/network.ts"
import { isEncrypted, mtuOption, vxlanOverhead_bytes } from "../../../core/model/network-mtu.ts"
import { type Peer, vxlanPort } from "../record.ts"
import { tunnelAddress } from "../tunnel/addresses.ts"
import { tunnelPorts } from "../tunnel/device.ts"
import type { FrameTunnel } from "../tunnel/frame-tunnel.ts"

/** How the frames of a network get to other hosts. */
export interface DataPath {
  /** The address and port that frames are sent from. */
  readonly local: string
  readonly port: number
  /** The address that frames are sent to, by node ID. */
  readonly hosts: ReadonlyMap<string, string>
}

/** One-to-one NAT, as clouds have it: other nodes send to an address that is on none of this host's interfaces. */
export interface Nat {
  readonly outside: string
  readonly inside: string
}

/** The address from which this node sends. The kernel sends nothing from one that the host lacks. */
export const localAddressOf = ({ dataPathAddr }: Peer, nat: Nat | undefined): string =>
  dataPathAddr === nat?.outside ? nat.inside : dataPathAddr

/** The other nodes on a network to which VXLAN carries its frames. */
export const directPeers = (
  network: Network | undefined,
  own: Peer,
  peers: ReadonlyArray<Peer>,
): ReadonlyArray<Peer> =>
  network === undefined || isEncrypted(network.Spec) || own.isTunnelled
    ? []
    : peers.filter((peer) => !peer.isTunnelled && peer.dataPathAddr !== own.dataPathAddr)

/**
 * The data path of a network: VXLAN from host to host, or through the nodes' own links for a network that is encrypted,
 * and to and from nodes that VXLAN does not reach.
 */
export function dataPathOf(
  tunnel: FrameTunnel,
  network: Network,
  own: Peer,
  peers: ReadonlyArray<Peer>,
  nat?: Nat,
): DataPath {
  const { dataPathPort = vxlanPort } = own
  const vni = network.Allocation?.VNI ?? 0
  // Frames for a peer that advertises a loopback address would return to this host.
  const others = peers.filter(
    ({ dataPathAddr }) => dataPathAddr !== own.dataPathAddr && !dataPathAddr.startsWith("127."),
  )
  const isAllTunnelled = isEncrypted(network.Spec)
  const isTunnelled = (peer: Peer): boolean => isAllTunnelled || own.isTunnelled === true || peer.isTunnelled === true
  const nodes = others.filter(isTunnelled)
  const port = isAllTunnelled ? tunnelPorts(dataPathPort).encrypted : dataPathPort
  const isUsed = isAllTunnelled || nodes.length > 0
  if (!isUsed) tunnel.leave(network.ID)
  const tunnelled = isUsed ? tunnel.join({ networkId: network.ID, vni, port, dataPathPort, nodes }) : []
  return {
    local: isAllTunnelled ? tunnelAddress : localAddressOf(own, nat),
    port,
    hosts: new Map([
      ...others.filter((peer) => !isTunnelled(peer)).map(({ nodeId, dataPathAddr }) => [nodeId, dataPathAddr] as const),
      ...nodes.map(({ nodeId }, at) => [nodeId, tunnelled[at] ?? ""] as const),
    ]),
  }
}

const usualMtu = 1_500 - vxlanOverhead_bytes

/**
 * The MTU of an encrypted network, as large as a datagram can be. A tunnel's cost depends on the number of frames, and
 * no router's MTU limits them.
 */
const encryptedMtu = 65_000 - vxlanOverhead_bytes

/** The MTU inside a network's containers. */
export function mtuOf({ Spec, Allocation }: Network): number {
  if (Allocation?.MTU !== undefined) return Allocation.MTU
  if (Spec.Ingress) return usualMtu
  // Before 0.4.0 the option was the MTU inside containers. Networks of that time keep it, like their containers.
  return Number(Spec.Options?.[mtuOption]) || (isEncrypted(Spec) ? encryptedMtu : usualMtu)
}
