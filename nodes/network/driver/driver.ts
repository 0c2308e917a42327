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
  /** For frames that VXLAN is not to carry. */
  readonly tunnel: FrameTunnel
  /** The address that ports are published on. */
  readonly publishAddr: string
  /** How the host itself finds names. */
  readonly resolver: () => HostResolver
  /** Whom containers ask for outside names; none: whom the host asks. */
  readonly nameServers: ReadonlyArray<string>
  /** The daemon's, by which it finds its name server again. */
  readonly dataDir: string
  readonly features: HostFeatures
  /** What the node knows of the other nodes, besides those on its networks. */
  readonly underlay: () => Underlay
  readonly warn: (message: string) => void
  /** Where the networks are made; this host's own unless said otherwise. */
  readonly kernel?: HostKernel
  readonly unreachable?: ProbeListener
}

/**
 * Called every second with the nodes that fail their probes. For `silent`, see FailureDetector.silent. `answering`: the
 * nodes that are down, and pass them.
 */
export type ProbeListener = (
  nodes: ReadonlyArray<string>,
  silent: ReadonlyArray<string>,
  answering: ReadonlyArray<string>,
) => void

export interface Bridge {
  /** In CIDR form. */
  readonly subnet: string
  /** The same of its IPv6 subnet, if it has one. */
  readonly ipv6?: { readonly subnet: string; readonly address: string }
  /** The node's own address in the network. */
  readonly address: string
  /** How its containers find names: where they ask, and the host's resolver options. */
  readonly names: { readonly server: string; readonly hostOptions: ReadonlyArray<string> }
  readonly mtu: number
}

/**
 * Makes this host's bridges parts of the cluster's networks: VXLAN devices between hosts, virtual IPs in the containers, a name server
 * on each network. It is made from what the node believes, so every call may be repeated. All of it stays when the scope
 * ends: containers run on without their daemon.
 */
export interface NetworkDriver {
  readonly view: NetworkView
  /** What this host's bridge of a network is to be; undefined while the node is not on it, or cannot reach others. */
  readonly bridge: (networkId: string) => Bridge | undefined
  /** Applies the managers' records. With `complete`, they replace all earlier ones. */
  readonly apply: (changes: RecordChanges, complete?: boolean) => void
  /** Completes once all earlier changes are in effect. */
  readonly applied: Effect.Effect<void>
  /** Sets the published ports that the kernel forwards. It leaves those without targets alone. */
  readonly forward: (routes: ReadonlyArray<IngressRoute>) => Promise<void>
  /** Joins the bridge of a network on this host to those of the other hosts. */
  readonly connect: (networkId: string, bridge: string) => Effect.Effect<void, HostNetworkError>
  readonly disconnect: (networkId: string) => Effect.Effect<void>
  /** Removes bridges but these. An engine that has lost its data leaves them behind, with routes into their subnets. */
  readonly keepBridges: (known: ReadonlySet<string>) => Effect.Effect<void>
  /** The node has left the swarm: removes what was made on this host, also by earlier processes. */
  readonly leave: Effect.Effect<void>
  readonly created: (container: CreatedContainer) => void
  /** Completes once the first lookups and connections of a created container will work. Usually they do already. */
  readonly beforeStart: (containerId: string) => Effect.Effect<void, HostNetworkError>
  readonly started: (container: AttachedContainer) => Effect.Effect<void>
  /** The engine has connected a task's container to the network of this name, as for `docker network connect`. */
  readonly joined: (containerId: string, network: string) => void
  readonly stopped: (containerId: string) => void
  /** While the engine is away, all containers ask the cluster for names. */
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
  /** With the addresses of the nodes on this one's networks. */
  readonly underlay: () => Underlay
  /** Of those that run, on all networks. */
  readonly containerAddresses: () => ReadonlyArray<string>
}
