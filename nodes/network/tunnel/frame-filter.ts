import type { Peer } from "../record.ts"

export type TunnelledNode = Pick<Peer, "nodeId" | "dataPathAddr">

/** A network's part in the tunnel. */
export interface TunnelledNetwork {
  readonly networkId: string
  readonly vni: number
  /** The UDP port of the network's VXLAN device. */
  readonly port: number
  /** The VXLAN port of unencrypted networks, which is the same on all hosts. */
  readonly dataPathPort: number
  /** The nodes that the network's frames go to through the tunnel, and may come from. */
  readonly nodes: ReadonlyArray<TunnelledNode>
}

/**
 * The flag for a valid VNI in the first byte of the 8-byte VXLAN header (RFC 7348). The VNI starts at byte 4, and an
 * Ethernet header of 14 bytes follows the VXLAN header.
 */
const hasVni = 0x08
const datagram_bytes_min = 8 + 14

/** Accepts a node's frames only for the networks that it is on. */
export class FrameFilter {
  readonly #networks = new Map<string, TunnelledNetwork>()
  readonly #byVni = new Map<number, { readonly port: number; readonly nodeIds: ReadonlySet<string> }>()

  /** The VXLAN IDs of the networks. */
  get vnis(): ReadonlyArray<number> {
    return [...this.#byVni.keys()]
  }

  set(network: TunnelledNetwork): void {
    this.delete(network.networkId)
    this.#networks.set(network.networkId, network)
    this.#byVni.set(network.vni, { port: network.port, nodeIds: new Set(network.nodes.map(({ nodeId }) => nodeId)) })
  }

  delete(networkId: string): void {
    const network = this.#networks.get(networkId)
    if (network === undefined) return
    this.#networks.delete(networkId)
    this.#byVni.delete(network.vni)
  }

  /** The nodes that share a network with this one. */
  nodeIds(): ReadonlySet<string> {
    return new Set([...this.#networks.values()].flatMap(({ nodes }) => nodes.map(({ nodeId }) => nodeId)))
  }

  /** The port of the VXLAN device that takes a datagram of this node; undefined when none does. */
  portFor(nodeId: string, datagram: Buffer): number | undefined {
    if (datagram.length < datagram_bytes_min || datagram[0] !== hasVni) return undefined
    const network = this.#byVni.get(datagram.readUIntBE(4, 3))
    return network?.nodeIds.has(nodeId) ? network.port : undefined
  }
}
