import * as Context from "effect/Context"
import type * as Effect from "effect/Effect"
import type { HttpServerResponse } from "effect/http/HttpServerResponse"
import type * as Stream from "effect/Stream"
import type { ApiError } from "../../core/errors.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import type { Ipam, Network, NetworkCreate } from "../../core/model/network.ts"
import type { EventLog } from "../engine/event-log.ts"
import type { ListRequest } from "../manager/controlapi/lists.ts"
import type { ControlRequest } from "../manager/controlapi/request.ts"
import type { LogLines } from "../manager/log-broker/chunk.ts"
import type { NetworkView } from "../network/view.ts"
import type { LogOptions, LogSelector } from "../protocol/log-broker.ts"
import type { ClusterStatus } from "../protocol/status.ts"
import type { ClusterUsage, ContainerUsage } from "../protocol/usage.ts"
import type { Route } from "./route.ts"
import type { SwarmBackend } from "./swarm-backend.ts"

/** A network that one engine has for itself: bridge, host, none, docker_gwbridge. */
export interface LocalNetwork {
  readonly Name: string
  /** 64 hexadecimal digits. */
  readonly Id: string
  readonly Driver: string
  readonly Scope: "local"
  /** RFC 3339. */
  readonly Created?: string
  readonly IPAM?: Ipam
  /** Somebody chose its addresses, and not the engine. */
  readonly HasOwnSubnet?: boolean
  readonly EnableIPv6?: boolean
  readonly Internal?: boolean
  readonly Attachable?: boolean
  readonly ConfigOnly?: boolean
  readonly ConfigFrom?: { readonly Network: string }
  readonly Options?: Readonly<Record<string, string>>
  readonly Labels?: Readonly<Record<string, string>>
}

/** A running container's place on a local network. */
export interface LocalEndpoint {
  readonly Name: string
  readonly EndpointID: string
  readonly MacAddress: string
  readonly IPv4Address: string
  readonly IPv6Address: string
}

/** An engine in this process. It brings its own routes; /networks it shares with the swarm. */
export interface EmbeddedEngine {
  readonly routes: (gateway: Gateway) => ReadonlyArray<Route>
  /** By container ID. */
  readonly endpoints: (network: LocalNetwork) => Readonly<Record<string, LocalEndpoint>>
  readonly createNetwork: (spec: NetworkCreate, now: Instant) => Effect.Effect<LocalNetwork, ApiError>
  readonly removeNetwork: (network: LocalNetwork) => Effect.Effect<void, ApiError>
}

/** The host behind an API server, as it knows itself without asking the cluster. */
export interface LocalView {
  readonly nodeId: string
  readonly hostname: string
  /** An IP address. */
  readonly address: string
  /** LocalNodeState of GET /info. */
  readonly swarm: "inactive" | "pending" | "active" | "error" | "locked"
  /** ControlAvailable of GET /info: whether this machine is a manager. */
  readonly manager: boolean
  /** What keeps it from the cluster, in Docker's words. */
  readonly error?: string
  /** The managers that it knows of; Addr is ip:port. */
  readonly managers: ReadonlyArray<{ readonly NodeID: string; readonly Addr: string }>
  /** What it has to say of the cluster, for people. */
  readonly warnings?: ReadonlyArray<string>
  readonly engineVersion: string
  /** The highest API level that it offers; absent: the highest that is known here. */
  readonly apiVersion?: string
  readonly minApiVersion?: string
  readonly cpus: number
  readonly memoryBytes: number
  readonly containers: { readonly running: number; readonly paused: number; readonly stopped: number }
  readonly images: number
  readonly networks: ReadonlyArray<LocalNetwork>
  /** Networks of the swarm that this machine is on: shown where it cannot ask the cluster. */
  readonly joinedNetworks: ReadonlyArray<Network>
  /** What it knows of these. */
  readonly networkView?: NetworkView
  /** The host's clock. */
  readonly now: Instant
}

/** What a simulated cluster has of the folders of the host that it runs on. */
export interface HostFolders {
  /** A container has one, or had. */
  areMounted: boolean
  /** Another user has made something in the cluster, so builds get none of its owner's npm packages. */
  hasGuests?: boolean
}

/** Marks the requests of those who may not mount folders of this machine. A client that sends it itself only says so of itself. */
export const guestHeader = "x-drydock-guest"

/** A manager's access to the engines of all nodes. Nothing of it goes through the Raft log. */
export interface NodeAccess {
  /**
   * The last known CPU and memory use of every node. Returns at once, and starts new measurements in the background:
   * nothing is measured while nobody calls this.
   */
  readonly usage: () => ClusterUsage
  /** Measures the running tasks of a node for about a second. `serviceIds`: only those of these services, if any. */
  readonly taskStats: (
    nodeId: string,
    serviceIds: ReadonlyArray<string>,
  ) => Effect.Effect<ReadonlyArray<ContainerUsage>, ApiError>
}

/** What one API server stands before: its host, and through it the cluster. */
export class ClusterBackend extends Context.Service<
  ClusterBackend,
  {
    /** Answered by the cluster: the body of the HTTP answer, null where there is none. */
    readonly request: (request: ControlRequest) => Effect.Effect<unknown, ApiError>
    /** Streams a list to the client. Absent: lists are answered whole, as `request` gives them. */
    readonly list?: (request: ListRequest) => Effect.Effect<HttpServerResponse, ApiError>
    readonly local: () => LocalView
    /** The engine's own networks, as far as these IDs or names may mean one. Absent: those of `local` are up to date. */
    readonly localNetworks?: (targets: ReadonlyArray<string>) => Effect.Effect<ReadonlyArray<LocalNetwork>>
    /** A simulated engine. Absent: the host's engine is a real one and answers for itself, elsewhere. */
    readonly engine?: EmbeddedEngine
    /** Absent: nothing is mounted from outside. */
    readonly hostFolders?: HostFolders
    /** What happened here and in the cluster. */
    readonly events: EventLog
    /** The logs of tasks, wherever they run; an error ends them. Whoever takes slowly slows down who writes. */
    readonly logs: (selector: LogSelector, options: LogOptions) => Stream.Stream<LogLines, ApiError>
    readonly swarm: SwarmBackend
    /**
     * The cluster as this manager knows it; a simulation shows its own instead. Absent: nobody shows it.
     * `withSaid`: with its last messages, and what its entries are about.
     */
    readonly status?: (withSaid?: boolean) => Effect.Effect<ClusterStatus, ApiError>
    /** Absent: this is a bare engine. */
    readonly nodes?: NodeAccess
    /** The digest ("sha256:...") that a registry has for an image. Absent: no registry can be reached. */
    readonly digest?: (image: string) => Effect.Effect<string, ApiError>
  }
>()("drydock/nodes/api/ClusterBackend") {}

export type Gateway = ClusterBackend["Service"]

/** A host of a simulated cluster. Port: where its API listens. */
export interface SimulatedHost {
  readonly Name: string
  /** Empty for a host that belongs to no swarm. */
  readonly Role: "manager" | "worker" | ""
  readonly State: "running" | "crashed"
  readonly Port?: number
  readonly Leader?: boolean
  /** Its IP address among the hosts: what `docker swarm join` takes. */
  readonly Address?: string
}

/** What a new host has. NanoCPUs: 1e9 is one CPU; labels are its engine's. */
export interface NewSimulatedHost {
  readonly name: string
  readonly NanoCPUs?: number
  readonly MemoryBytes?: number
  readonly labels?: Readonly<Record<string, string>>
}

/** The clock of a simulated cluster. Now and Started: milliseconds since the epoch. */
export interface SimulatedTime {
  readonly Now: Instant
  readonly Started: Instant
  readonly Seed: string
  readonly Paused: boolean
  /** Times the wall clock's; 0 while paused. */
  readonly Speed: number
}

/** Which moment of a simulated cluster's past is meant: by its clock, or by how many events had happened. */
export type PastMoment = { readonly at: Instant } | { readonly event: number }

/** A simulated cluster as it was. Event: how many events had happened; End: the present. */
export interface SimulatedPast {
  readonly Event: number
  readonly At: Instant
  readonly End: { readonly Event: number; readonly At: Instant }
  readonly Status: ClusterStatus
}

/** What is to become of the clock. Step: milliseconds, or the next event, whenever that is. */
export interface TimeChange {
  readonly paused?: boolean
  readonly speed?: number
  readonly step?: Millis | "event"
}

/** The hands that one has in a simulated cluster, and no Docker client knows of: /drydock/*. */
export class SimulationBackend extends Context.Service<
  SimulationBackend,
  {
    readonly status: () => ClusterStatus
    /** As the manager of `status` would report it. */
    readonly usage: () => ClusterUsage
    readonly machines: () => ReadonlyArray<SimulatedHost>
    /** Takes its power away. */
    readonly crash: (name: string) => Effect.Effect<void, ApiError>
    /** Shuts it down in good order: if its manager leads, another one takes over first. */
    readonly stop: (name: string) => Effect.Effect<void, ApiError>
    readonly start: (name: string) => Effect.Effect<void, ApiError>
    /** A new host, which belongs to no swarm yet. */
    readonly create: (machine: NewSimulatedHost) => Effect.Effect<SimulatedHost, ApiError>
    /** Takes a host away for good, its power first. */
    readonly remove: (name: string) => Effect.Effect<void, ApiError>
    /** The link between two hosts, or, without a second, all links of the first. */
    readonly cut: (a: string, b?: string) => Effect.Effect<void, ApiError>
    readonly heal: () => Effect.Effect<void, ApiError>
    /** Breaks something in a host: in one container, by its name or ID, or in all that run there. Errors: 400 for an unknown fault. */
    readonly fail: (name: string, fault: string, container?: string) => Effect.Effect<void, ApiError>
    readonly time: () => SimulatedTime
    /** Lets time stand still, go on, go faster or slower, or, while it stands still, one step on. */
    readonly setTime: (change: TimeChange) => Effect.Effect<SimulatedTime, ApiError>
    /** The cluster as it was then. Errors: 400 for what has not been, 410 for what is no longer known. */
    readonly past: (moment: PastMoment) => Effect.Effect<SimulatedPast, ApiError>
  }
>()("drydock/nodes/api/SimulationBackend") {}

export type Simulation = SimulationBackend["Service"]
