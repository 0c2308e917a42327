import type { CheckResult, CheckTrend } from "./check.ts"
import type { Driver, Labels, Meta, Version } from "./common.ts"
import type { ImportEnd } from "./data/databases.ts"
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
  /** A counter that orders the reports. */
  readonly Number: number
  /** The other server's container. Absent once it has stopped. */
  readonly Container?: string
  readonly Remedy?: string
  /** Set if both servers are Redis or one of its forks. */
  readonly CanShare?: true
  /** Set if one of the two may be no server, or may have another directory. */
  readonly IsUncertain?: true
}

/** A task's observed status. `Err` says why it failed or is pending. `Timestamp` is by the reporter's clock. */
export interface TaskStatus {
  readonly Timestamp: string
  readonly State: TaskState
  readonly Message?: string
  readonly Err?: string
  readonly ContainerStatus?: ContainerStatus
  readonly PortStatus?: { readonly Ports?: ReadonlyArray<PortConfig> }
  /** Why the task ended, if Docker's text in `Err` does not say (not shown by the Engine API). */
  readonly Failure?: Incident
  /** What a simulated engine lacks, if that made the task fail. It changes no decision (not shown by the Engine API). */
  readonly Gap?: string
  /** The task's volumes that the spec does not name (not shown by the Engine API). */
  readonly Volumes?: ReadonlyArray<TaskVolume>
  /** The result of a watching check, once it has one. The task is "running" whatever the result is. */
  readonly Check?: CheckResult
  readonly CheckTrend?: CheckTrend
  /** Set if the container was stopped through its engine, as by `docker stop` (not shown by the Engine API). */
  readonly WasStopped?: true
  /** Set if the container was killed through its engine, as by `docker kill` (not shown by the Engine API). */
  readonly WasKilled?: true
  /**
   * Whether the container runs again after the task has ended. `Number` orders the reports (not shown by the Engine
   * API).
   */
  readonly Revived?: { readonly Number: number; readonly IsRunning: boolean }
  /**
   * Set while the node stops the task as unhealthy, so new connections go to other tasks (not shown by the Engine API).
   */
  readonly IsUnhealthy?: true
  /** Set for a project's replica with data, once it has been unhealthy during a user's command. */
  readonly Spared?: SparedSince
  /**
   * Set if a project's replica with data ended before its health check had ever passed (not shown by the Engine API).
   */
  readonly NeverHealthy?: true
  /**
   * When a project's database began to run init scripts on empty data. Set until something shows that they have
   * finished.
   */
  readonly ImportingSince?: string
  /**
   * Set if a database has started on empty data: "begun" until it is known how its init scripts have ended, and "done"
   * at once if it has none (not shown by the Engine API).
   */
  readonly FirstImport?: "begun" | ImportEnd
  /**
   * When the kernel last killed one of the task's processes for lack of memory, accurate to a minute (not shown by the
   * Engine API).
   */
  readonly OutOfMemoryAt?: string
  /** A second server that the node has seen on this database's data (not shown by the Engine API). */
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
  /** Whether the task is to be replaced by one on a less loaded node (not shown by the Engine API). */
  readonly Moving?: boolean
  /**
   * Set with `Moving` if the task is being evicted. `To` is the node that has capacity for its replacement, and `For` is
   * the name of the service with data that needs its capacity (not shown by the Engine API).
   */
  readonly MakesWay?: { readonly To: string; readonly For: string }
  /**
   * Whether the node with the task's data has capacity for it, or with `For`, for a replacement of that spec version. An
   * update asks, and the scheduler answers (not shown by the Engine API).
   */
  readonly Room?: { readonly For?: number | undefined; readonly Answer?: CapacityAnswer | undefined } | undefined
  /**
   * Set if the task was placed or found beside its group, so that it is replaced if the group runs elsewhere (not shown
   * by the Engine API).
   */
  readonly FollowsGroup?: true
  /**
   * The steady time until which a task on a drained node may keep running while its replacement starts (not shown by
   * the Engine API).
   */
  readonly DrainDeadline?: number
  /**
   * Set while the task has to leave its node, and its service cannot spare it. It stays for `Left_ms` at most, counted from
   * the steady time `Since`. Without `Since`, that time stands still (not shown by the Engine API).
   */
  readonly DrainWait?: { readonly Left_ms: number; readonly Since?: number }
  /**
   * True while the task's host shuts down, so that new connections go to the service's other tasks. "silent" while its
   * node is awaited after a recovery. It then gets none at all, because the managers may have forgotten its replacement.
   */
  readonly Withdrawn?: true | "silent"
  /**
   * Set if the task kept its traffic when its node went down, with the service's spec version at that time. See
   * `servesOnDownNode`. The name is stored, and has nothing to do with a problem's last resort.
   */
  readonly LastResort?: { readonly ServiceVersion: number }
  /**
   * Set if the task may still run on a node that is down, although its data is written elsewhere now. See
   * `isCutOff`.
   */
  readonly CutOff?: true
  /**
   * Set if the node has registered without the task's container, and has yet to report the task's end (not shown by the
   * Engine API).
   */
  readonly IsMissing?: true
  /** Set if the task was stopped or failed before it was "running" (not shown by the Engine API). */
  readonly WasNeverReady?: true
  /** What the pending task waits for. The scheduler leaves it alone while this is set (not shown by the Engine API). */
  readonly WaitsFor?: "volume"
  /** What the nodes have in the task's host folders. Kept until it runs (not shown by the Engine API). */
  readonly Folders?: FolderSurvey
  /**
   * The data on network storage that this database task serves. No other server gets it until the task ends (not shown
   * by the Engine API).
   */
  readonly Serves?: NetworkData
  /**
   * Asks the task's node to pull the image and unpack the files of this revision of the service (not shown by the
   * Engine API).
   */
  readonly Prefetch?: {
    readonly Revision: number
    readonly Image: string
    readonly Files?: ReadonlyArray<UpcomingFiles>
  }
  /** A node that has pulled the image for the task's replacement, before a drain (not shown by the Engine API). */
  readonly Pulled?: { readonly NodeID: string; readonly Image: string }
  /** How often the times of the task's project files have been changed (not shown by the Engine API). */
  readonly Retimed?: number
  /** How many of the task's predecessors in a row were `NeverHealthy` (not shown by the Engine API). */
  readonly FailedStarts?: number
  /**
   * Set while the task's version is being judged, so that its node must not spare it when it is unhealthy (not shown by
   * the Engine API).
   */
  readonly IsOnTrial?: true
  /** The anonymous volumes of a predecessor that a recovery has stopped (not shown by the Engine API). */
  readonly Inherited?: { readonly NodeID: string; readonly Volumes: ReadonlyArray<TaskVolume> }
  /** The copies that the node makes before it starts the container (not shown by the Engine API). */
  readonly CopyFirst?: ReadonlyArray<RollbackCopy>
  /** Why the task was created, and why it was told to stop (not shown by the Engine API). */
  readonly Cause?: Cause
  readonly StopCause?: Cause
}

export type CapacityAnswer = "kept" | "lacking"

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

/**
 * Whether other nodes reset their connections to a task. `CutOff` alone does not show that, because an older leader
 * leaves it in a task that it adopts.
 */
export const isCutOff = ({ CutOff, DesiredState }: Task): boolean => CutOff === true && DesiredState !== "running"

/** Whether a task was given up with its node, and still gets its service's traffic while no other task serves. */
export const servesOnDownNode = ({ LastResort, DesiredState, Status, StopCause }: Task): boolean =>
  LastResort !== undefined &&
  DesiredState === "shutdown" &&
  Status.State === "running" &&
  // The cause is checked because a leader of an earlier release leaves `LastResort` in a task that it adopts.
  typeof StopCause === "object" &&
  StopCause.Type === "node-down"

/** Whether nodes are being asked about a task's host folders. */
export const isBeingSurveyed = ({ Folders, Status, DesiredState }: Task): boolean =>
  Folders !== undefined && (Status.State === "new" || Status.State === "pending") && isToRun(DesiredState)

export function specId(serviceId: string, { Index }: Version): string {
  // Reuse the last ID: tasks of one spec come in a row, and a new string would be hashed again for each lookup.
  if (serviceId !== last.serviceId || Index !== last.Index) last = { serviceId, Index, id: `${serviceId}.${Index}` }
  return last.id
}

let last = { serviceId: "", Index: 0, id: ".0" }

/**
 * Whether a task's node lacks the image, and Docker Hub has denied a name of one word, such as "ngnix". No user can
 * push such a name, so only another node can have that image.
 */
export const lacksUnpushableImage = ({ Status: { Failure } }: Pick<Task, "Status">): boolean =>
  Failure?.Type === "pull-failed" && /pull access denied for [^\s/,]+,/.test(Failure.Detail ?? "")
