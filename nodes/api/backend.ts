import * as Context from "effect/Context"
import type * as Effect from "effect/Effect"
import type { HttpServerResponse } from "effect/http/HttpServerResponse"
import type { Scope } from "effect/Scope"
import type * as Stream from "effect/Stream"
import type { ApiError } from "../../core/errors.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import type { CopyState } from "../../core/model/data/backup.ts"
import type { VolumeOrder } from "../../core/model/data/volume-orders.ts"
import type { Ipam, Network, NetworkCreate } from "../../core/model/network.ts"
import type { ExportFacts } from "../../core/tar/volume-archive.ts"
import type { Secrets } from "../agent/failure.ts"
import type { Replica } from "../agent/succession.ts"
import type { ExportedCopy, ExportRequest, StagedCopy } from "../engine/archives.ts"
import type { EventLog } from "../engine/event-log.ts"
import type { ListRequest } from "../manager/controlapi/lists.ts"
import type { ControlRequest } from "../manager/controlapi/request.ts"
import type { LogLines } from "../manager/log-broker/chunk.ts"
import type { NetworkView } from "../network/view.ts"
import type { LogOptions, LogSelector } from "../protocol/log-broker.ts"
import type { NodeFolder } from "../protocol/node-folder.ts"
import type { NodeImage } from "../protocol/node-image.ts"
import type { NodeProcesses } from "../protocol/node-processes.ts"
import type { NodeVolume, VolumeContent } from "../protocol/node-volumes.ts"
import type { UploadQuery } from "../protocol/shipping.ts"
import type { ClusterStatus } from "../protocol/status.ts"
import type { ClusterUsage, ContainerUsage, MeasuredTasks } from "../protocol/usage.ts"
import type { SwarmBackend } from "./docker/swarm-backend.ts"
import type { Route } from "./http/route.ts"

/** A network that is local to one engine, such as bridge, host, none or docker_gwbridge. */
export interface LocalNetwork {
  readonly Name: string
  /** The network's ID, of 64 hexadecimal digits. */
  readonly Id: string
  readonly Driver: string
  readonly Scope: "local"
  /** The time of creation, in RFC 3339. */
  readonly Created?: string
  readonly IPAM?: Ipam
  /** Whether the network's subnet was chosen by the user and not by the engine. */
  readonly HasOwnSubnet?: boolean
  readonly EnableIPv6?: boolean
  readonly Internal?: boolean
  readonly Attachable?: boolean
  readonly ConfigOnly?: boolean
  readonly ConfigFrom?: { readonly Network: string }
  readonly Options?: Readonly<Record<string, string>>
  readonly Labels?: Readonly<Record<string, string>>
}

/** A running container's endpoint on a local network. */
export interface LocalEndpoint {
  readonly Name: string
  readonly EndpointID: string
  readonly MacAddress: string
  readonly IPv4Address: string
  readonly IPv6Address: string
}

/** An engine in this process. It adds its own routes, and shares /networks with the swarm. */
export interface EmbeddedEngine {
  readonly routes: (gateway: Gateway) => ReadonlyArray<Route>
  /** A network's endpoints, by container ID. */
  readonly endpoints: (network: LocalNetwork) => Readonly<Record<string, LocalEndpoint>>
  readonly createNetwork: (spec: NetworkCreate, now: Instant) => Effect.Effect<LocalNetwork, ApiError>
  readonly removeNetwork: (network: LocalNetwork) => Effect.Effect<void, ApiError>
}

/** What an API server knows about its host without querying the cluster. */
export interface LocalView {
  readonly nodeId: string
  readonly hostname: string
  /** The IP address that the host advertises to other nodes. */
  readonly address: string
  /** LocalNodeState of GET /info. */
  readonly swarm: "inactive" | "pending" | "active" | "error" | "locked"
  /** ControlAvailable of GET /info: whether this machine is a manager. */
  readonly manager: boolean
  /** Why the host cannot reach the cluster, in Docker's wording. */
  readonly error?: string
  /** The managers that the host knows of. `Addr` is ip:port. */
  readonly managers: ReadonlyArray<{ readonly NodeID: string; readonly Addr: string }>
  /** Warnings about the cluster, for users. */
  readonly warnings?: ReadonlyArray<string>
  readonly engineVersion: string
  /** The highest API version that the host offers. Default: `apiVersion` of protocol-version.ts. */
  readonly apiVersion?: string
  readonly minApiVersion?: string
  readonly cpus: number
  readonly memoryBytes: number
  readonly containers: { readonly running: number; readonly paused: number; readonly stopped: number }
  readonly images: number
  readonly networks: ReadonlyArray<LocalNetwork>
  /** The swarm networks that this host is on. GET /networks lists them when the cluster cannot be queried. */
  readonly joinedNetworks: () => ReadonlyArray<Network>
  /** The swarm networks that the engine still lists for its tasks, even if the swarm has removed them. */
  readonly engineNetworks?: ReadonlyArray<Network>
  /** This node's view of the swarm networks that it is on, built from their records. */
  readonly networkView?: NetworkView
  /** The leader's latest orders to this node for a volume. */
  readonly volumeOrders?: ((name: string) => ReadonlyArray<VolumeOrder>) | undefined
  /** Tells this node's agent that the user is removing a volume by name, or no longer is. */
  readonly expectRemoval?: ((name: string, isExpected: boolean) => void) | undefined
  /** For a task's container on a protected volume: a function that returns the present state of its replica. */
  readonly followReplica?: ((containerId: string) => (() => Replica) | undefined) | undefined
  /** The host's clock. */
  readonly now: Instant
}

/** A simulated cluster's use of the real host's folders. */
export interface HostFolders {
  /** Whether a container has mounted a folder of the real host, now or earlier. */
  areMounted: boolean
  /**
   * Whether a client that cannot be identified has sent a POST or an upgrade request. Builds and containers then get none of the
   * npm packages of the user who runs the cluster.
   */
  hasAnonymousClients?: boolean
}

/**
 * The header that marks requests of clients that may not mount host folders. A client that sends it only restricts
 * itself.
 */
export const anonymousHeader = "x-drydock-anonymous"

/** A part of an export of several copies: the facts that begin a copy's archive, or bytes of that archive. */
export type ExportPart = ExportFacts | Uint8Array

export interface ExportedVolume {
  readonly facts: ExportFacts
  /** A tar archive of the volume as it was at one instant, unless the stream fails. */
  readonly content: Stream.Stream<Uint8Array, ApiError>
}

/** A tar archive on its way into a new volume, which exists only after `finish`. */
export interface ArchiveUpload {
  readonly write: (bytes: Uint8Array) => Effect.Effect<unknown, ApiError>
  readonly finish: Effect.Effect<unknown, ApiError>
}

/** The timeout and the signal of a stop, as the client has sent them. */
export interface StopQuery {
  readonly t?: string | undefined
  readonly signal?: string | undefined
}

/** A `docker start`, or with `stop` a `docker restart`. */
export interface ContainerStart {
  readonly containerId: string
  readonly stop?: StopQuery | undefined
}

/** A manager's access to the engines of all nodes. None of these calls goes through the Raft log. */
export interface NodeAccess {
  /**
   * The last known CPU and memory use of every node. Returns at once, and starts new measurements in the background:
   * nothing is measured while nobody calls this.
   */
  readonly usage: () => ClusterUsage
  /**
   * Describes an image on a node, and fails if the node does not have it. If `data` names a volume or folder, the image
   * of the last container that mounted that data is preferred.
   */
  readonly image: (nodeId: string, name: string, data?: string) => Effect.Effect<NodeImage, ApiError>
  /** Pulls a service's images on a node, and returns once it has them. */
  readonly pull: (nodeId: string, serviceId: string) => Effect.Effect<unknown, ApiError>
  /** Describes a host folder on a node. */
  readonly folder: (nodeId: string, path: string) => Effect.Effect<NodeFolder, ApiError>
  /** Lists a container's processes, like `docker top`. */
  readonly processes: (nodeId: string, containerId: string) => Effect.Effect<NodeProcesses, ApiError>
  /** Sends SIGKILL to a task's container. */
  readonly kill: (nodeId: string, containerId: string) => Effect.Effect<null, ApiError>
  readonly volumes: (nodeId: string) => Effect.Effect<ReadonlyArray<NodeVolume>, ApiError>
  /** Reports whether a volume on a node is empty and has a writer. */
  readonly volume: (nodeId: string, name: string) => Effect.Effect<VolumeContent, ApiError>
  /**
   * The name of the node that has a protected volume's data, if that is not this node. Workers can call this too.
   * Undefined also if that node is down or lacks the data, or if no manager responds.
   */
  readonly homeElsewhere: (name: string) => Effect.Effect<string | undefined>
  /** Removes a volume. Succeeds if the node has no such volume, and fails if a container uses it. */
  readonly removeVolume: (nodeId: string, name: string) => Effect.Effect<unknown, ApiError>
  readonly exportVolume: (
    nodeId: string,
    request: ExportedCopy & Pick<ExportRequest, "pause_ms_max">,
  ) => Effect.Effect<ExportedVolume, ApiError>
  /** Says what a node has under these names of volumes and host folders. */
  readonly inspectCopies: (
    nodeId: string,
    names: ReadonlyArray<string>,
    withSizes: boolean,
  ) => Effect.Effect<ReadonlyArray<CopyState>, ApiError>
  /** Exports volumes and host folders of a node, as they all are at one instant. */
  readonly exportCopies: (nodeId: string, request: ExportRequest) => Stream.Stream<ExportPart, ApiError>
  /** Replaces the files of a node's own volumes and host folders. Returns where the earlier files of each are now. */
  readonly installCopies: (
    nodeId: string,
    copies: ReadonlyArray<StagedCopy>,
  ) => Effect.Effect<ReadonlyArray<string>, ApiError>
  readonly stageVolume: (nodeId: string, volume: string) => Effect.Effect<ArchiveUpload, ApiError, Scope>
  /** Starts or restarts a container's replica on a node, and returns once it runs. */
  readonly startReplica: (nodeId: string, request: ContainerStart) => Effect.Effect<unknown, ApiError>
  /** Measures the running tasks of a node for about a second. */
  readonly taskStats: (nodeId: string, wanted: MeasuredTasks) => Effect.Effect<ReadonlyArray<ContainerUsage>, ApiError>
}

/** The chunks of shipped images on this manager's disk. */
export interface Uploads {
  /** Reports the progress of an image's upload, as an UploadStatus. */
  readonly status: (query: UploadQuery) => Effect.Effect<unknown, ApiError>
  /** Returns a gzipped chunk, or null if no reachable manager has it. */
  readonly get: (image: string, hash: string) => Effect.Effect<unknown, ApiError>
  readonly put: (image: string, hash: string, packed: Uint8Array) => Effect.Effect<unknown, ApiError>
}

/** The backend of one API server, which gives its routes access to the host and to the cluster. */
export class ClusterBackend extends Context.Service<
  ClusterBackend,
  {
    /** Sends a request to the cluster. Returns the body of the HTTP response, or null if it has none. */
    readonly request: (request: ControlRequest) => Effect.Effect<unknown, ApiError>
    /** Streams a list to the client. If this is absent, lists are sent whole, as `request` returns them. */
    readonly list?: (request: ListRequest) => Effect.Effect<HttpServerResponse, ApiError>
    /** Streams an object that has long lists. If this is absent, the object is encoded whole. */
    readonly largeJson?: (body: object) => HttpServerResponse
    readonly local: () => LocalView
    /**
     * Fetches the engine's local networks, so that `targets` (IDs or names) can be looked up among them. The result may
     * have other networks too. If this is absent, the networks of `local` are up to date.
     */
    readonly localNetworks?: (targets: ReadonlyArray<string>) => Effect.Effect<ReadonlyArray<LocalNetwork>>
    /** A simulated engine. Absent if the host has a real engine, which serves its own routes. */
    readonly engine?: EmbeddedEngine
    /** The real host's folders in a simulation. Absent if nothing is mounted from outside. */
    readonly hostFolders?: HostFolders
    /** Only in a simulation: the error that opening a published port on the user's machine would give. */
    readonly tryPort?: (port: number) => Effect.Effect<string | undefined>
    /** The events of this host and of the cluster. */
    readonly events: EventLog
    /** The logs of tasks on any node. An error ends the stream, and a slow reader applies back pressure. */
    readonly logs: (selector: LogSelector, options: LogOptions) => Stream.Stream<LogLines, ApiError>
    /**
     * The secret values to remove from a task's log. Undefined if this host does not know the task or one of the
     * values.
     */
    readonly secretsOfTask?: (taskId: string) => Secrets | undefined
    readonly swarm: SwarmBackend
    /**
     * This manager's view of the cluster. A simulation serves its own instead. If this is absent, there is no status
     * route. `withSaid` adds the latest Raft messages and summaries of log entries.
     */
    readonly status?: (withSaid?: boolean) => Effect.Effect<ClusterStatus, ApiError>
    /** Access to the engines of all nodes. Absent on a bare engine. */
    readonly nodes?: NodeAccess
    readonly uploads?: Uploads
    /** Whether the server has the routes that rebuild a layer from a patch. */
    readonly takesPatches?: boolean
    /** Whether its engine is a real one, into which a daemon can load zstd layers. */
    readonly takesZstd?: boolean
    /**
     * The digest ("sha256:...") that a registry has for an image. `auth` is the value of X-Registry-Auth. Absent if no
     * registry can be reached.
     */
    readonly digest?: (image: string, auth?: string) => Effect.Effect<string, ApiError>
  }
>()("drydock/nodes/api/ClusterBackend") {}

export type Gateway = ClusterBackend["Service"]

/** A host of a simulated cluster. `Port` is where its API listens. */
export interface SimulatedHost {
  readonly Name: string
  /** The host's role in its swarm, or "" if it belongs to none. */
  readonly Role: "manager" | "worker" | ""
  readonly State: "running" | "crashed"
  readonly Port?: number
  readonly Leader?: boolean
  /** The host's IP address in the simulated network, as `docker swarm join` takes it. */
  readonly Address?: string
}

/** The name and resources of a new simulated host. 1e9 `NanoCPUs` are one CPU. `labels` are engine labels. */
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
  /** Virtual seconds per real second, or 0 while paused. */
  readonly Speed: number
}

/** A moment in a simulated cluster's past, as a time or as a number of events. */
export type PastMoment = { readonly at: Instant } | { readonly event: number }

/** A simulated cluster at an earlier moment. `Event` counts the events until then, and `End` is the present moment. */
export interface SimulatedPast {
  readonly Event: number
  readonly At: Instant
  readonly End: { readonly Event: number; readonly At: Instant }
  readonly Status: ClusterStatus
}

/** A change of the simulated clock. `step`: advance by milliseconds, or to the next event. */
export interface TimeChange {
  readonly paused?: boolean
  readonly speed?: number
  readonly step?: Millis | "event"
}

/** Fault injection and time control (/drydock/*). Only simulated clusters serve these routes. */
export class SimulationBackend extends Context.Service<
  SimulationBackend,
  {
    readonly status: () => ClusterStatus
    /** The usage of all nodes, as the manager of `status` would report it. */
    readonly usage: () => ClusterUsage
    readonly machines: () => ReadonlyArray<SimulatedHost>
    /** Cuts the host's power. */
    readonly crash: (name: string) => Effect.Effect<void, ApiError>
    /** Shuts the host down cleanly. A leader transfers its leadership first. */
    readonly stop: (name: string) => Effect.Effect<void, ApiError>
    readonly start: (name: string) => Effect.Effect<void, ApiError>
    /** Creates a host, which belongs to no swarm yet. */
    readonly create: (machine: NewSimulatedHost) => Effect.Effect<SimulatedHost, ApiError>
    /** Crashes a host and removes it permanently. */
    readonly remove: (name: string) => Effect.Effect<void, ApiError>
    /** Cuts the link between two hosts, or all links of `a` if `b` is absent. */
    readonly cut: (a: string, b?: string) => Effect.Effect<void, ApiError>
    readonly heal: () => Effect.Effect<void, ApiError>
    /** Injects a fault into one container, by name or ID, or into all on the host. Errors: 400 for an unknown fault. */
    readonly fail: (name: string, fault: string, container?: string) => Effect.Effect<void, ApiError>
    readonly time: () => SimulatedTime
    /** Pauses, resumes or steps the clock, or changes its speed. */
    readonly setTime: (change: TimeChange) => Effect.Effect<SimulatedTime, ApiError>
    /** The cluster at an earlier moment. Errors: 400 if there was no such moment, 410 if it is no longer recorded. */
    readonly past: (moment: PastMoment) => Effect.Effect<SimulatedPast, ApiError>
  }
>()("drydock/nodes/api/SimulationBackend") {}

export type Simulation = SimulationBackend["Service"]
