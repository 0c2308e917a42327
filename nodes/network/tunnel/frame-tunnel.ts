import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { openWindow } from "../../transport/connection/stream.ts"
import { reportConnectionError } from "../connection-errors.ts"
import type { WantedHost } from "../host/state.ts"
import { Frames } from "../ingress/datagram-frames.ts"
import { firstPeer, peerAddress, peers_max, socketAddress } from "./addresses.ts"
import { tunnelParts, tunnelPorts } from "./device.ts"
import { FrameFilter, type TunnelledNetwork, type TunnelledNode } from "./frame-filter.ts"
import { PeerTunnel } from "./peer-tunnel.ts"

/** The header that opens a stream of frames. */
export const framesHeader = { type: "frames" } as const

export interface FrameTunnelOptions {
  /** Opens a stream to a node. It is destroyed if that fails. */
  readonly open: (node: TunnelledNode) => Duplex
  readonly warn: (message: string) => void
}

/**
 * Carries the frames of networks over the links between nodes, which are encrypted and need no other port. The kernel
 * sees a VXLAN peer with an address of its own for each node.
 */
export interface FrameTunnel {
  /** Adds a network. Returns the addresses at which its VXLAN device reaches its nodes, in their order. */
  readonly join: (network: TunnelledNetwork) => ReadonlyArray<string>
  readonly leave: (networkId: string) => void
  /** What this host needs for the networks that have joined. */
  readonly parts: () => Pick<WantedHost, "devices" | "guards">
  /** Takes a stream of frames that a node has opened. */
  readonly take: (nodeId: string, stream: Duplex) => void
}

export const makeFrameTunnel = (options: FrameTunnelOptions): Effect.Effect<FrameTunnel, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => new Tunnel(options)),
    (tunnel) => Effect.sync(() => tunnel.close()),
  )

interface TunnelPeer {
  readonly number: number
  readonly tunnel: PeerTunnel
}

class Tunnel implements FrameTunnel {
  readonly #options: FrameTunnelOptions
  readonly #filter = new FrameFilter()
  readonly #peers = new Map<string, TunnelPeer>()
  /** The latest record of each node, because addresses change. */
  readonly #nodes = new Map<string, TunnelledNode>()
  readonly #incoming = new Map<string, Duplex>()
  #dataPathPort = 0

  constructor(options: FrameTunnelOptions) {
    this.#options = options
  }

  readonly join = (network: TunnelledNetwork): ReadonlyArray<string> => {
    this.#dataPathPort = network.dataPathPort
    this.#filter.set(network)
    const addresses = network.nodes.map((node) => peerAddress(this.#peer(node, network.dataPathPort).number))
    this.#closeUnused()
    return addresses
  }

  readonly leave = (networkId: string): void => {
    this.#filter.delete(networkId)
    this.#closeUnused()
  }

  readonly parts = (): Pick<WantedHost, "devices" | "guards"> => tunnelParts(this.#dataPathPort, this.#filter.vnis)

  readonly take = (nodeId: string, stream: Duplex): void => {
    this.#incoming.get(nodeId)?.destroy()
    this.#incoming.set(nodeId, stream)
    openWindow(stream)
    const frames = new Frames()
    stream.on("error", reportConnectionError)
    stream.on("data", (chunk: Buffer) => {
      for (const datagram of frames.take(chunk)) this.#deliver(nodeId, datagram)
    })
    stream.on("end", () => stream.destroy())
    stream.on("close", () => {
      if (this.#incoming.get(nodeId) === stream) this.#incoming.delete(nodeId)
    })
  }

  /** Closes the tunnel. The device stays for the next daemon, because containers keep running. */
  close(): void {
    for (const { tunnel } of this.#peers.values()) tunnel.close()
    for (const stream of this.#incoming.values()) stream.destroy()
  }

  #deliver(nodeId: string, datagram: Buffer): void {
    const port = this.#filter.portFor(nodeId, datagram)
    if (port !== undefined) this.#peers.get(nodeId)?.tunnel.deliver(datagram, port)
  }

  #peer(node: TunnelledNode, dataPathPort: number): TunnelPeer {
    const { nodeId } = node
    const known = this.#peers.get(nodeId)
    this.#nodes.set(nodeId, node)
    if (known !== undefined) return known
    const taken = new Set([...this.#peers.values()].map(({ number }) => number))
    let number = firstPeer
    while (taken.has(number)) number++
    if (number > peers_max) throw new Error("too many nodes")
    const { open, warn } = this.#options
    const tunnel = new PeerTunnel({
      address: socketAddress(number),
      port: tunnelPorts(dataPathPort).daemon,
      open: () => open(this.#nodes.get(nodeId) ?? node),
      failed: ({ message }) => warn(`frames for node ${nodeId}: ${message}`),
    })
    const peer = { number, tunnel }
    this.#peers.set(nodeId, peer)
    return peer
  }

  #closeUnused(): void {
    const used = this.#filter.nodeIds()
    for (const [nodeId, { tunnel }] of this.#peers) {
      if (used.has(nodeId)) continue
      tunnel.close()
      this.#peers.delete(nodeId)
      this.#nodes.delete(nodeId)
    }
  }
}
