import type {
  ClusterSpec,
  Endpoint,
  Ipam,
  JobStatus,
  Meta,
  PortConfig,
  ServiceSpec,
  TaskSpec,
  TaskState,
  TaskStatus,
  UpdateStatus,
  Version,
} from "./index.ts"
import type { JobRuns } from "./job-runs.ts"
import type { Hold } from "./labels/values/dependencies.ts"

/* Objects as the Engine API returns them, where that differs from how the store keeps them. */

/** A service of GET /services. It has `ServiceStatus` only if the request has `status=true`. */
export interface ApiService extends Meta {
  readonly Spec: ServiceSpec
  readonly PreviousSpec?: ServiceSpec
  readonly Endpoint?: Endpoint
  readonly UpdateStatus?: UpdateStatus
  readonly JobStatus?: JobStatus
  /** What the service waits for, while it waits for other services. Only Drydock sends this. */
  readonly Hold?: Hold
  /** The runs of a job with triggers. Only Drydock sends this. */
  readonly Runs?: JobRuns
  readonly ServiceStatus?: {
    readonly RunningTasks?: number
    readonly DesiredTasks?: number
    readonly CompletedTasks?: number
    /** How many of the running tasks are on lost nodes. Only Drydock sends this. */
    readonly LostTasks?: number
  }
}

/** A task of GET /tasks, including its spec. */
export interface ApiTask extends Meta {
  readonly Labels?: Readonly<Record<string, string>>
  /** The task's spec. `NetworkAttachmentSpec` is set for a standalone container on a swarm network. */
  readonly Spec: TaskSpec & { readonly NetworkAttachmentSpec?: { readonly ContainerID?: string } }
  readonly ServiceID: string
  readonly Slot?: number
  readonly NodeID?: string
  readonly Status: TaskStatus & { readonly PortStatus?: { readonly Ports?: ReadonlyArray<PortConfig> | null } }
  readonly DesiredState: TaskState
  readonly JobIteration?: Version
  /** The task's networks. The Engine API shows only here which subnets a network was asked to have. */
  readonly NetworksAttachments?: ReadonlyArray<{
    readonly Network?: {
      readonly Spec?: {
        readonly Name: string
        readonly IPAMOptions?: { readonly Configs?: ReadonlyArray<{ readonly Subnet?: string }> }
      }
    }
  }>
}

/** A local or swarm network of GET /networks. */
export interface ApiNetwork {
  readonly Name: string
  readonly Id: string
  readonly Created: string
  readonly Scope: string
  readonly Driver: string
  readonly EnableIPv4?: boolean
  readonly EnableIPv6?: boolean
  readonly IPAM: {
    readonly Driver: string
    readonly Options: Readonly<Record<string, string>> | null
    readonly Config: NonNullable<Ipam["Config"]> | null
  }
  readonly Attachable?: boolean
  readonly ConfigFrom?: { readonly Network: string }
  readonly ConfigOnly?: boolean
  /** The attached containers, by ID. Only `inspect` fills this. */
  readonly Containers?: object | null
  readonly Options?: Readonly<Record<string, string>> | null
  readonly Internal?: boolean
  readonly Ingress?: boolean
  readonly Labels?: Readonly<Record<string, string>> | null
}

/** The response of GET /swarm. */
export interface ApiSwarm extends Meta {
  readonly Spec: ClusterSpec
  readonly TLSInfo?: TlsInfo
  readonly RootRotationInProgress?: boolean
  readonly DefaultAddrPool?: ReadonlyArray<string> | null
  readonly SubnetSize?: number
  readonly DataPathPort?: number
  readonly JoinTokens: { readonly Worker: string; readonly Manager: string }
}

export interface TlsInfo {
  readonly TrustRoot?: string
  readonly CertIssuerSubject?: string
  readonly CertIssuerPublicKey?: string
}
