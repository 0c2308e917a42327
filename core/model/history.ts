import type { Meta } from "./common.ts"

/** Who sent a request, as far as the manager that received it could tell. */
export interface Actor {
  /** The host name of that manager. */
  readonly Via: string
  /** The common name of the client's certificate, if the API verifies clients. */
  readonly Name?: string
  /** The client's IP address. Absent for a unix socket. */
  readonly Address?: string
  /** What the client calls itself, such as "Docker-Client/28.5.1". It is not verified. */
  readonly Program?: string
}

/** The reasons why a task ended that only its agent knows. */
export const failureTypes = ["out-of-memory", "unhealthy", "pull-failed", "node-restarted", "engine-down"] as const

/** Longest `Detail` of an incident. */
export const detail_max = 300

/** Something that happened to a task or its node. */
export interface Incident {
  readonly Type:
    | (typeof failureTypes)[number]
    | "exit"
    | "error"
    | "constraint"
    | "node-down"
    | "node-drained"
    | "drain-cancelled"
    | "node-removed"
    | "node-available"
    | "node-returned"
    | "rebalance"
    | "service-removed"
    | "volume-moved"
    | "volume-imported"
    | "volume-unproven"
    | "volume-left"
  /** The host name of the node on which it happened. */
  readonly Node?: string
  readonly ExitCode?: number
  /** For an exit: set if somebody had the engine kill the container. */
  readonly WasKilled?: true
  /** What a simulated engine lacks, if that caused the incident. See `TaskStatus.Gap`. */
  readonly Gap?: string
  /** A health check's output, an engine's error, how a node went down, or a volume's name. */
  readonly Detail?: string
}

/**
 * Why a task was created or stopped: an incident, or the revision of its service that asked for it. Most tasks have the
 * second kind, which is a plain number to keep them small.
 */
export type Cause = Incident | number

/** Whether the managers have replaced a task because of its volume, which is not a failure of the task. */
export const isForVolume = (cause: Cause | undefined): boolean =>
  typeof cause === "object" && ["volume-moved", "volume-imported", "volume-unproven"].includes(cause.Type)

/** Whether a task had to leave a node that works, such as a drained one. That is not a failure of the task. */
export const isMove = (cause: Cause | undefined): boolean =>
  typeof cause === "object" && ["node-drained", "drain-cancelled", "constraint", "rebalance"].includes(cause.Type)

/** A task whose failure made an update pause or roll back. */
export interface FailedTask {
  /** The task's name, such as "web.2". */
  readonly Name: string
  readonly Cause: Incident
}

/** How a service got one of its specs. */
export interface Deploy {
  /** The number of the spec, which counts from 1 for each service. A rollback is a new revision, too. */
  readonly Revision: number
  /** The command that set the spec. "unknown" means that the service had it before the cluster kept a history. */
  readonly Action: "create" | "update" | "scale" | "rollback" | "unknown"
  readonly At: string
  readonly By?: Actor
  /** The image and the number of replicas, if this revision changed them. */
  readonly Image?: string
  readonly Replicas?: number
  /** The earlier revision to which a rollback returned. */
  readonly Restores?: number
  /** The task whose failure made the managers roll back. */
  readonly Failed?: FailedTask
  /** The last revision that changed the spec of tasks, if it is not this one. */
  readonly TasksRevision?: number
}

/** The service of an event. Events store names as well as IDs, because they outlive their objects. */
interface OfService {
  readonly ServiceID: string
  readonly Service: string
}

interface OfNode {
  readonly NodeID: string
  readonly Node: string
}

export interface TaskReference {
  readonly ID: string
  /** The host name of the task's node, if it had one. */
  readonly Node?: string
}

export interface DeployEvent extends OfService {
  readonly Kind: "deploy"
  readonly Deploy: Deploy
}

export interface ServiceEvent extends OfService {
  readonly Kind: "service"
  readonly Action: "removed" | "completed" | "paused" | "rollback_completed" | "rollback_paused"
  readonly By?: Actor
  readonly Failed?: FailedTask
}

/** An event in which a task was stopped or created. If it has both, one task replaced the other. */
export interface TaskEvent extends OfService {
  readonly Kind: "task"
  /** The task's name: "web.2", or "agent.worker1" for a global service. */
  readonly Task: string
  readonly Stopped?: TaskReference
  readonly Created?: TaskReference
  /** Set if the task's container was stopped through its engine, as by `docker stop`. */
  readonly WasStopped?: true
  /**
   * When the stopped task was to start, in steady time, if it never became ready. The event keeps this because the task
   * may be deleted at once.
   */
  readonly UnreadySince?: number
  readonly Cause: Cause
}

export interface NodeEvent extends OfNode {
  readonly Kind: "node"
  readonly Action:
    | "joined"
    | "ready"
    | "stopped"
    | "disconnected"
    | "down"
    | "active"
    | "pause"
    | "drain"
    | "promoted"
    | "demoted"
    | "labelled"
    | "removed"
  readonly Detail?: string
  readonly By?: Actor
}

export interface ElectionEvent extends OfNode {
  readonly Kind: "election"
  readonly Term: number
  /** The host name of the leader before, if that was another node. */
  readonly Previous?: string
}

export interface RebalanceEvent {
  readonly Kind: "rebalance"
  readonly Moves: number
  readonly By?: Actor
}

/** A backup that a manager has made. */
export interface BackupEvent extends OfNode {
  readonly Kind: "backup"
  readonly By?: Actor
}

/** A restore or a forced new cluster, after which the node is the only manager. */
export interface RecoveryEvent extends OfNode {
  readonly Kind: "recovery"
  /** For a restore: when its backup was made. */
  readonly BackupAt?: string
}

/** A user's decision about the data of a volume or host folder. The node is the one that has the data from then on. */
export interface VolumeEvent extends OfNode {
  readonly Kind: "volume"
  readonly Volume: string
  /** What the user has put in place of the data: that node's copy, an empty volume, or an archive's files. */
  readonly Action: "chosen" | "emptied" | "imported"
  /** The names of the services that used the volume. */
  readonly Services: ReadonlyArray<string>
  /** The host name of another node on which the earlier data stays. */
  readonly LeftOn?: string
  /** The volume that now has the files which the node itself had before. */
  readonly SetAside?: string
  readonly By?: Actor
}

export type HistoryEvent =
  | DeployEvent
  | ServiceEvent
  | TaskEvent
  | NodeEvent
  | ElectionEvent
  | RebalanceEvent
  | BackupEvent
  | RecoveryEvent
  | VolumeEvent

/** An event in the table "history". IDs count up from "1", and `CreatedAt` is the event's time. */
export interface HistoryRecord extends Meta {
  readonly Event: HistoryEvent
}

/** The kinds of events of one service. Each has its own limit, so that a crash loop cannot push out the deploys. */
export type ServiceGroup = "deploys" | "incidents" | "rollouts"

/** The key of an event's group. When a group has too many events, its oldest is dropped. */
export function historyGroup(event: HistoryEvent): string {
  switch (event.Kind) {
    case "deploy":
    case "service":
      return `deploys ${event.Service}`
    case "task":
      return `${isRoutine(event.Cause) ? "rollouts" : "incidents"} ${event.Service}`
    case "node":
      return `node ${event.NodeID}`
    default:
      return event.Kind
  }
}

/** Whether the cause is a change of the service itself, which has an event of its own. */
export const isRoutine = (cause: Cause): boolean => typeof cause === "number" || cause.Type === "service-removed"
