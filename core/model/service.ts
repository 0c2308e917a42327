import {
  always,
  duration,
  explicit,
  float32,
  listOf,
  own,
  pointer,
  printed,
  since,
  struct,
  type TypeOf,
  text,
  texts,
  uint64,
  word,
} from "../go/json/types.ts"
import { membersWithin } from "../go/json/walk.ts"
import { meta, Version } from "./common.ts"
import type { FolderHome } from "./data/folders.ts"
import type { RollbackCopy } from "./data/rollback-copy.ts"
import { Endpoint, EndpointSpec } from "./endpoint.ts"
import type { Deploy } from "./history.ts"
import type { JobRuns } from "./job-runs.ts"
import type { Hold } from "./labels/values/dependencies.ts"
import { NetworkAttachmentConfig, TaskSpec } from "./task-spec.ts"

/** A service's mode. Exactly one of the four members is present. */
export const ServiceMode = struct("swarm.ServiceMode", {
  Replicated: pointer(struct("swarm.ReplicatedService", { Replicas: explicit(pointer(uint64)) })),
  Global: pointer(struct("swarm.GlobalService", {})),
  ReplicatedJob: since(
    "1.41",
    pointer(struct("swarm.ReplicatedJob", { MaxConcurrent: pointer(uint64), TotalCompletions: pointer(uint64) })),
  ),
  GlobalJob: since("1.41", pointer(struct("swarm.GlobalJob", {}))),
})
export interface ServiceMode extends TypeOf<typeof ServiceMode> {}

const unrecognized = (what: string) => (given: string) => `unrecognized update ${what} ${given}`

/** How an update or a rollback proceeds. Delay and Monitor are in nanoseconds. A Parallelism of 0 means all at once. */
export const UpdateConfig = struct("swarm.UpdateConfig", {
  Parallelism: always(uint64),
  Delay: duration,
  FailureAction: word("string", ["pause", "continue", "rollback"], { refusal: unrecognized("failure action") }),
  Monitor: explicit(duration),
  MaxFailureRatio: printed(float32),
  Order: word("string", ["stop-first", "start-first"], { refusal: unrecognized("order") }),
})
export interface UpdateConfig extends TypeOf<typeof UpdateConfig> {}

/** The body of POST /services/create and /services/{id}/update. */
export const ServiceSpec = struct("swarm.ServiceSpec", {
  Name: always(text),
  Labels: printed(texts),
  TaskTemplate: always(TaskSpec),
  Mode: ServiceMode,
  UpdateConfig: pointer(UpdateConfig),
  RollbackConfig: pointer(UpdateConfig),
  Networks: listOf(NetworkAttachmentConfig),
  EndpointSpec: pointer(EndpointSpec),
})
export interface ServiceSpec extends TypeOf<typeof ServiceSpec> {}

/** The names of a spec's `explicit` members, at any depth. */
export const explicitMembers: ReadonlySet<string> = new Set(
  membersWithin(ServiceSpec).flatMap(([name, type]) => (type.explicit ? [name] : [])),
)

export const UpdateStatus = struct("swarm.UpdateStatus", {
  State: always(
    word("swarm.UpdateState", [
      "updating",
      "paused",
      "completed",
      "rollback_started",
      "rollback_paused",
      "rollback_completed",
    ]),
  ),
  StartedAt: text,
  CompletedAt: text,
  Message: text,
})
export interface UpdateStatus extends TypeOf<typeof UpdateStatus> {}
export type UpdateState = UpdateStatus["State"]

export const JobStatus = struct("swarm.JobStatus", { JobIteration: always(Version), LastExecution: text })
export interface JobStatus extends TypeOf<typeof JobStatus> {}

/** A service's task counts. They are computed on request, and never stored. */
export const ServiceStatus = struct("swarm.ServiceStatus", {
  RunningTasks: always(uint64),
  DesiredTasks: always(uint64),
  CompletedTasks: always(uint64),
})
export interface ServiceStatus extends TypeOf<typeof ServiceStatus> {}

export const Service = struct("swarm.Service", {
  ...meta,
  Spec: always(ServiceSpec),
  /** The version of TaskTemplate and EndpointSpec that tasks should have. Only a rollback returns to an earlier one. */
  SpecVersion: always(own(Version)),
  PreviousSpec: pointer(ServiceSpec),
  PreviousSpecVersion: own(Version),
  Endpoint: always(Endpoint),
  UpdateStatus: pointer(UpdateStatus),
  ServiceStatus: pointer(ServiceStatus),
  JobStatus: pointer(JobStatus),
})
export interface Service extends TypeOf<typeof Service> {
  /** How the service got its current spec (not shown by the Engine API). */
  readonly Deploy?: Deploy
  /** Set while the service's spec waits for other services. */
  readonly Hold?: Hold
  /** The ID of the removed service of this name whose tasks must stop first (not shown by the Engine API). */
  readonly Replaces?: string
  /** The IDs of the tasks of migrations that must finish first (not shown by the Engine API). */
  readonly After?: ReadonlyArray<string>
  /** Set on a check whose new tasks must wait until the leader starts it (not shown by the Engine API). */
  readonly AwaitsRelease?: true
  /** The iteration of a job that a rollback has started, whose failure holds no service back (not shown by the Engine API). */
  readonly RollbackRun?: Version
  /** The copies that nodes make before the tasks of `RollbackRun` start (not shown by the Engine API). */
  readonly CopyFirst?: ReadonlyArray<RollbackCopy>
  /** The runs of a job with triggers. */
  readonly Runs?: JobRuns
  /** For a job with triggers: the nodes on which deploys have pulled its images (not shown by the Engine API). */
  readonly Pulled?: ReadonlyArray<{ readonly NodeID: string; readonly Image: string }>
  /**
   * The host names of the service's replicas with data, by slot, or by node for a global service (not shown by the
   * Engine API).
   */
  readonly Hostnames?: Readonly<Record<string, string>>
  /** The homes of a project's replicas with host folders, by slot (not shown by the Engine API). */
  readonly FolderHomes?: Readonly<Record<string, FolderHome>>
  /** For a stack's database: the directory on which several replicas ran when the cluster was upgraded to 0.14.0. */
  readonly SideBySideOn?: string
  /**
   * For a database that has been scaled: the one slot that may run a server, or "all" for a replica set (not shown by the
   * Engine API).
   */
  readonly ServerSlots?: number | "all"
  /** When a task ended whose first import may not have finished (not shown by the Engine API). */
  readonly ImportCutAt?: string
  /** The service's newest login for each registry (never shown). No rollback changes these: see logins.ts. */
  readonly Logins?: ReadonlyArray<{ readonly Registry: string; readonly RegistryAuth: string }>
}
