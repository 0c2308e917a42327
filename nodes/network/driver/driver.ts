import type * as Effect from "effect/Effect"
import type { HostKernel } from "../host/kernel.ts"
import type { IngressRoute } from "../ingress/routes.ts"
import type { HostResolver } from "../names/host-resolver.ts"
import type { AttachedContainer, CreatedContainer } from "../names/names.ts"
import type { RecordChanges } from "../record.ts"
import type { FrameTunnel } from "../tunnel/frame-tunnel.ts"
import type { NetworkView } from "../view.ts"
import type { HostNetworkError } from "./commands.ts"
import type { HostFeatures } from "./support.ts"
import type { Underlay } from "./underlay.ts"

export interface NetworkDriverOptions {
  readonly nodeId: string
  /** Carries the frames that must not or cannot go through VXLAN. */
  readonly tunnel: FrameTunnel
  /** The address that ports are published on. */
  readonly publishAddr: string
  /** How the host itself resolves names. */
  readonly resolver: () => HostResolver
  /** The name servers for names outside the cluster. If there are none, the host's are used. */
  readonly nameServers: ReadonlyArray<string>
  /** The daemon's data folder, by which it finds its name server again. */
  readonly dataDir: string
  readonly features: HostFeatures
  /** What the node knows of the other nodes, besides those on its networks. */
  readonly underlay: () => Underlay
  readonly warn: (message: string) => void
  /** The kernel in which the networks are made. By default it is this host's. */
  readonly kernel?: HostKernel
  readonly unreachable?: ProbeListener
}

/**
 * Called every second with the nodes that fail their probes. For `silent`, see FailureDetector.silent. `answering` are
 * the nodes that are down, but pass their probes.
 */
export type ProbeListener = (
  nodes: ReadonlyArray<string>,
  silent: ReadonlyArray<string>,
  answering: ReadonlyArray<string>,
) => void

export interface Bridge {
  /** The network's IPv4 subnet, in CIDR form. */
  readonly subnet: string
  /** The subnet and the node's address for IPv6, if the network has that. */
  readonly ipv6?: { readonly subnet: string; readonly address: string }
  /** The node's own address in the network. */
  readonly address: string
  /** How its containers resolve names: the server that they ask, and the host's resolver options. */
  readonly names: { readonly server: string; readonly hostOptions: ReadonlyArray<string> }
  readonly mtu: number
}

/**
 * Makes this host's bridges parts of the cluster's networks: VXLAN devices between hosts, virtual IPs in the
 * containers, a name server on each network. All of that is derived from the node's view, so every call may be
 * repeated. It all stays on the host when the scope ends, because containers keep running without their daemon.
 */
export interface NetworkDriver {
  readonly view: NetworkView
  /**
   * The settings that this host's bridge of a network should have. Undefined while the node is not on the network, or
   * cannot reach other nodes.
   */
  readonly bridge: (networkId: string) => Bridge | undefined
  /** Applies the managers' records. With `complete`, they replace all earlier ones. */
  readonly apply: (changes: RecordChanges, complete?: boolean) => void
  /** Completes once all earlier changes are in effect. */
  readonly applied: Effect.Effect<void>
  /** Sets the published ports that the kernel forwards. Ports without targets are not forwarded. */
  readonly forward: (routes: ReadonlyArray<IngressRoute>) => Promise<void>
  /** Joins the bridge of a network on this host to those of the other hosts. */
  readonly connect: (networkId: string, bridge: string) => Effect.Effect<void, HostNetworkError>
  readonly disconnect: (networkId: string) => Effect.Effect<void>
  /**
   * Removes the bridges of cluster networks, except those in `known`. An engine that has lost its data leaves its
   * bridges behind, with routes into their subnets.
   */
  readonly keepBridges: (known: ReadonlySet<string>) => Effect.Effect<void>
  /**
   * Removes everything that was made on this host, including by earlier processes. It runs when the node has left the
   * swarm.
   */
  readonly leave: Effect.Effect<void>
  readonly created: (container: CreatedContainer) => void
  /** Completes once the first lookups and connections of a created container will work. Usually they do already. */
  readonly beforeStart: (containerId: string) => Effect.Effect<void, HostNetworkError>
  readonly started: (container: AttachedContainer) => Effect.Effect<void>
  /**
   * Called when the engine has connected a task's container to the network of this name, as for
   * `docker network connect`.
   */
  readonly joined: (containerId: string, network: string) => void
  readonly stopped: (containerId: string) => void
  /** Sets whether the engine is down. While it is, all containers ask the cluster for names. */
  readonly setEngineAway: (isAway: boolean) => void
  /** The IDs of the networks on which this host's containers cannot reach the outside, or resolve no names. */
  readonly faults: () => {
    readonly nat: ReadonlyArray<string>
    readonly dns: ReadonlyArray<string>
    /** Why the host's devices or rules have been outdated for a while. */
    readonly rules?: string | undefined
  }
  /** Whether a node answers the failure detector. */
  readonly answers: (nodeId: string) => boolean
  /** The underlay, including the addresses of the nodes on this one's networks. */
  readonly underlay: () => Underlay
  /** The addresses of the running containers, on all networks. */
  readonly containerAddresses: () => ReadonlyArray<string>
}
