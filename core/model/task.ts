import type { CheckResult, CheckTrend } from "./check.ts"
import type { Driver, Labels, Meta, Version } from "./common.ts"
import type { FolderSurvey } from "./data/folders.ts"
import type { TaskVolume } from "./data/kept-volumes.ts"
import type { NetworkData } from "./data/network-data.ts"
import type { UpcomingFiles } from "./data/project-files.ts"
import type { RollbackCopy } from "./data/rollback-copy.ts"
import type { EndpointSpec, PortConfig } from "./endpoint.ts"
import type { SparedSince } from "./health.ts"
import type { Cause, Incident } from "./history.ts"
import type { NetworkAttachment } from "./network.ts"
import type { GenericResource } from "./resources.ts"
import type { TaskSpec } from "./task-spec.ts"
import { isToRun, type TaskState } from "./task-state.ts"

export * from "./task-state.ts"

/** Longest message of a node about a task. */
export const statusText_max = 4_096

export interface ContainerStatus {
  readonly ContainerID?: string
  readonly PID?: number
  readonly ExitCode?: number
}

export interface OtherServer {
  /** Orders the reports. */
  readonly Number: number
  /** Absent once it has stopped. */
  readonly Container?: string
  readonly Remedy?: string
  /** Both are Redis or its kin. */
  readonly CanShare?: true
}

/** Err: why the task failed or is pending. Timestamp: by the reporter's clock. */
export interface TaskStatus {
  readonly Timestamp: string
  readonly State: TaskState
  readonly Message?: string
  readonly Err?: string
  readonly ContainerStatus?: ContainerStatus
  readonly PortStatus?: { readonly Ports?: ReadonlyArray<PortConfig> }
  /** Why the task ended, where `Err`, which is Docker's text, does not say (not shown by the Engine API). */
  readonly Failure?: Incident
  /** What a simulated engine lacks, if that made the task fail. It changes no decision (not shown by the Engine API). */
  readonly Gap?: string
  /** Its volumes that the spec does not name (not shown by the Engine API). */
  readonly Volumes?: ReadonlyArray<TaskVolume>
  /** Of a watching check, once it has a result. Its task is "running" whatever that is. */
  readonly Check?: CheckResult
  readonly CheckTrend?: CheckTrend
  /** Its container was stopped through its engine, as by `docker stop` (not shown by the Engine API). */
  readonly WasStopped?: true
  /** Its container was killed through its engine, as by `docker kill` (not shown by the Engine API). */
  readonly WasKilled?: true
  /** Whether its container runs again after the task has ended. `Number` orders the reports (not shown by the Engine API). */
  readonly Revived?: { readonly Number: number; readonly IsRunning: boolean }
  /** Its node is stopping it as unhealthy, so new connections go to other tasks (not shown by the Engine API). */
  readonly IsUnhealthy?: true
  /** Of a project's replica with data, once it has been unhealthy during a user's command. */
  readonly Spared?: SparedSince
  /** Such a replica has ended before its health check had passed (not shown by the Engine API). */
  readonly NeverHealthy?: true
  /** A project's database has begun on empty data with init scripts, and nothing has shown that they have finished. */
  readonly ImportingSince?: string
  /** When the kernel last killed one of its processes for memory, to a minute (not shown by the Engine API). */
  readonly OutOfMemoryAt?: string
  /** Of a database, once its node has seen a second server on its data (not shown by the Engine API). */
  readonly OtherServer?: OtherServer
  /** The answer to `Task.Prefetch` (not shown by the Engine API). */
  readonly Prefetched?: { readonly Revision: number; readonly Failure?: Incident }
}

/**
 * A task as stored. Its spec is the TaskTemplate of ServiceID at SpecVersion, stored once in the table "specs" (see
 * SpecRecord); the API joins them. Tasks of global services have no Slot.
 */
export interface Task extends Meta {
  readonly Labels?: Labels
  readonly ServiceID: string
  readonly SpecVersion: Version
  readonly Slot?: number
  readonly NodeID?: string
  readonly Status: TaskStatus
  readonly DesiredState: TaskState
  readonly NetworksAttachments?: ReadonlyArray<NetworkAttachment>
  readonly GenericResources?: ReadonlyArray<GenericResource>
  readonly JobIteration?: Version
  /** The cluster's default log driver when the task was created (not shown by the Engine API). */
  readonly LogDriver?: Driver
  /** The task is to be replaced by one on a less loaded node (not shown by the Engine API). */
  readonly Moving?: boolean
  /** It was placed or found beside its group, and is replaced if that runs elsewhere (not shown by the Engine API). */
  readonly FollowsGroup?: true
  /** Its node is drained, and it runs until its replacement does, or until this steady time (not shown by the Engine API). */
  readonly DrainDeadline?: number
  /** Its host is shutting down, so new connections go to the other tasks of its service. */
  readonly Withdrawn?: true
  /** It has kept its traffic when its node went down, while its service had this spec version. See `isLastResort`. */
  readonly LastResort?: { readonly ServiceVersion: number }
  /** Its node has registered without its container, and has yet to report its end (not shown by the Engine API). */
  readonly IsMissing?: true
  /** It was stopped or has failed before it was "running" (not shown by the Engine API). */
  readonly WasNeverReady?: true
  /** The scheduler leaves the pending task alone until this is gone (not shown by the Engine API). */
  readonly WaitsFor?: "volume"
  /** What the nodes have in its host folders, until it runs (not shown by the Engine API). */
  readonly Folders?: FolderSurvey
  /** Its database's data on network storage, which no other server gets until it ends (not shown by the Engine API). */
  readonly Serves?: NetworkData
  /** Its node is to pull the image and unpack the files of this revision of the service (not shown by the Engine API). */
  readonly Prefetch?: {
    readonly Revision: number
    readonly Image: string
    readonly Files?: ReadonlyArray<UpcomingFiles>
  }
  /** A node that has pulled the image for its replacement, before a drain (not shown by the Engine API). */
  readonly Pulled?: { readonly NodeID: string; readonly Image: string }
  /** Counts how often its project's files have got other times (not shown by the Engine API). */
  readonly Retimed?: number
  /** How many of its predecessors in a row were `NeverHealthy` (not shown by the Engine API). */
  readonly FailedStarts?: number
  /** Its node must not spare it, because its version is being judged (not shown by the Engine API). */
  readonly IsOnTrial?: true
  /** The anonymous volumes of a predecessor that a recovery has stopped (not shown by the Engine API). */
  readonly Inherited?: { readonly NodeID: string; readonly Volumes: ReadonlyArray<TaskVolume> }
  /** Its node makes these copies before it starts the container (not shown by the Engine API). */
  readonly CopyFirst?: ReadonlyArray<RollbackCopy>
  /** Why it was created, and why it was told to stop (not shown by the Engine API). */
  readonly Cause?: Cause
  readonly StopCause?: Cause
}

/** One version of a service's task template, shared by all its tasks. ID is `specId(ServiceID, SpecVersion)`. */
export interface SpecRecord extends Meta {
  readonly ServiceID: string
  readonly SpecVersion: Version
  readonly ServiceName: string
  /** The service's labels at this version, to find its tasks after its removal. */
  readonly ServiceLabels?: Labels
  readonly Spec: TaskSpec
  /** The endpoint spec at this version, for the ports of its tasks. */
  readonly EndpointSpec?: EndpointSpec
}

/** Whether the task still runs but is being replaced, because of a rebalance or a drain. */
export const isLeaving = (task: Task): boolean => task.Moving === true || task.DrainDeadline !== undefined

/** Whether it was given up with its node, and still gets its service's traffic while no other task serves. */
export const isLastResort = ({ LastResort, DesiredState, Status, StopCause }: Task): boolean =>
  LastResort !== undefined &&
  DesiredState === "shutdown" &&
  Status.State === "running" &&
  // A leader of an earlier release leaves the field in a task that it adopts.
  typeof StopCause === "object" &&
  StopCause.Type === "node-down"

/** Whether nodes are asked about its host folders. */
export const isBeingSurveyed = ({ Folders, Status, DesiredState }: Task): boolean =>
  Folders !== undefined && (Status.State === "new" || Status.State === "pending") && isToRun(DesiredState)

export function specId(serviceId: string, { Index }: Version): string {
  // Tasks of one spec come in a row, and a new string would be hashed again for each lookup.
  if (serviceId !== last.serviceId || Index !== last.Index) last = { serviceId, Index, id: `${serviceId}.${Index}` }
  return last.id
}

let last = { serviceId: "", Index: 0, id: ".0" }

/**
 * Whether its node lacks the image, and Docker Hub has denied a name of one word, such as "ngnix". No user can push such a name,
 * so only another node can have that image.
 */
export const lacksUnpushableImage = ({ Status: { Failure } }: Pick<Task, "Status">): boolean =>
  Failure?.Type === "pull-failed" && /pull access denied for [^\s/,]+,/.test(Failure.Detail ?? "")
