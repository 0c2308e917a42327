import type { Labels } from "../../core/model/common.ts"
import type { MountTimes } from "../../core/model/data/file-times.ts"
import type { FolderFacts } from "../../core/model/data/folders.ts"
import type { TaskVolume } from "../../core/model/data/kept-volumes.ts"
import type { ProjectDatabase } from "../../core/model/data/servers.ts"
import type { MarkedVolume } from "../../core/model/data/volume-mark.ts"
import type { VolumeOrder, VolumeReport } from "../../core/model/data/volume-orders.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import type { Network } from "../../core/model/network.ts"
import type { DiskReport, NodeDescription, NodeProblem, Role } from "../../core/model/node.ts"
import type { ConfigSpec, SecretSpec } from "../../core/model/secrets-and-configs.ts"
import type { Task, TaskStatus } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { RecordChanges } from "../network/record.ts"
import type { AssignmentPage } from "./assignment-pages.ts"
import type { LogBatchMessage, LogOrder } from "./log-broker.ts"

/*
 * The protocol between agents and the dispatcher. Links may lose, repeat or delay messages, so both ends number what
 * must arrive and repeat it until it is confirmed.
 */

/** The longest engine error that a node reports, in characters. */
export const engineError_max = 256

/** The start of the engine error that a node reports if its engine responds, but its description exceeds a limit. */
export const undescribed = "its labels, plugins or resources exceed a limit"

/** Where a manager is reached. */
export interface ManagerAddress {
  readonly nodeId: string
  /** "ip:port". */
  readonly addr: string
}

/** What a former manager answers to an agent that registers with it: who the managers are now. */
export interface ManagerRedirect {
  readonly leader: string
  readonly managers: ReadonlyArray<ManagerAddress>
}

/** The role and the root certificate that a node's certificate should have. */
export interface DesiredNode {
  readonly role: Role
  /** RootCa.Digest; absent while the cluster has no certificate authority. */
  readonly root?: string
  /** A root rotation is under way: nodes trust the old root, too, until every certificate is signed by the new one. */
  readonly rotating?: true
}

/** From an agent to a manager. Followers answer with a redirect. */
export type AgentMessage =
  /** Asks for a session. `attempt` identifies the registration: a repeated message has the same value. */
  | {
      readonly type: "register"
      readonly attempt: string
      readonly description: NodeDescription
      readonly addr: string
      /** The "ip:port" of the node's own manager, if it has or gets one. */
      readonly managerAddr?: string
      /** Digests of what the node knows of its networks, by ID. What is unchanged need not be sent again. */
      readonly networks?: Readonly<Record<string, string>>
      /** A digest of the tasks that the node was assigned, so that they need not be sent again: see task-digest.ts. */
      readonly tasks?: string
      readonly engineError?: string
      /** Tasks whose containers run, and which the node was not told to stop. */
      readonly running?: ReadonlyArray<string>
      /** The features that the node supports. The leader stores them in `Node.Features`. */
      readonly features?: ReadonlyArray<string>
    }
  | {
      readonly type: "heartbeat"
      readonly session: string
      /** Why the node's engine does not answer; absent while it does. */
      readonly engineError?: string
      /** What the node knows to be broken, up to `nodeProblems_max` problems. */
      readonly problems?: ReadonlyArray<NodeProblem>
      /** The IDs of nodes that are down, but whose hosts respond to this node's probes. */
      readonly answering?: ReadonlyArray<string>
      /** What is wrong with the node's disk. Absent while the disk is healthy. */
      readonly disk?: DiskReport
      /**
       * The marks of the protected volumes on the node's disk. They are sent after each registration, until a heartbeat
       * with them is acknowledged.
       */
      readonly marks?: ReadonlyArray<MarkedVolume>
      readonly clone?: RefusedClone
      /** What the node cannot send, and why. */
      readonly unsent?: string
      /** Answers the roll call with this `at`: all that the node knew of its tasks then is committed. */
      readonly confirms?: number
      /**
       * Announces that the daemon stops, while its containers keep running. The leader acknowledges this heartbeat once
       * that is committed.
       */
      readonly stopping?: boolean
    }
  /**
   * Confirms the assignment messages up to `sequence`. `applied` is the last one that the host's networks reflect, and
   * equals `sequence` if absent.
   */
  | {
      readonly type: "assigned"
      readonly session: string
      readonly sequence: number
      readonly applied?: number
      /** How many pages of the next message have arrived. */
      readonly pages?: number
    }
  /** Lists tasks that are about to stop, and asks the leader to reply once no node sends them new connections. */
  | {
      readonly type: "draining"
      readonly session: string
      readonly tasks: ReadonlyArray<string>
      /** The host is shutting down: withdraw these tasks from traffic first. */
      readonly withdraw?: boolean
    }
  | {
      readonly type: "statuses"
      readonly session: string
      readonly batch: number
      readonly statuses: ReadonlyArray<TaskReport>
    }
  | ({
      readonly type: "attachments"
      readonly session: string
      readonly batch: number
    } & AttachmentChanges)
  /** The node's reports on its orders for volumes. A leader that gives no such orders never gets this message. */
  | { readonly type: "volumes"; readonly session: string; readonly reports: ReadonlyArray<VolumeReport> }
  /** The node leaves the swarm for good and runs nothing any more. */
  | { readonly type: "leave" }
  | LogBatchMessage

/** The messages for the dispatcher; log lines are only relayed. */
export type SessionMessage = Exclude<AgentMessage, LogBatchMessage>

export interface TaskReport {
  readonly taskId: string
  readonly status: TaskStatus
}

/** A container that exists or is about to be created on a node, and that is to be on an attachable network. */
export interface AttachmentRequest {
  /** Chosen by the node. */
  readonly id: string
  /** The network's ID or name. */
  readonly network: string
  /** The container's name first, then its aliases. */
  readonly names: ReadonlyArray<string>
  /**
   * How many further names the engine will give the container, such as its short ID. Only the node itself reads this.
   */
  readonly laterNames?: number
  /** The IPv4 address that the container asks for. Absent if any address will do. */
  readonly address?: string
}

/**
 * The changes of a node's attached containers: `put` has new and changed ones, and `drop` the IDs of those that are
 * gone. The same change may arrive more than once.
 */
export interface AttachmentChanges {
  readonly put: ReadonlyArray<AttachmentRequest>
  readonly drop: ReadonlyArray<string>
}

/** Docker's error for a container whose request the managers do not answer in time. */
export const attachTimedOut =
  "attaching to network failed, make sure your network options are correct and check manager logs: context deadline exceeded"

export interface RefusedAttachment {
  readonly id: string
  /** The HTTP status of the refusal. `message` is the error in Docker's wording. */
  readonly status: number
  readonly message: string
}

export type DispatchMessage =
  /** Who leads; `leader` is absent while none is known. A new leader sends this to every node and names itself. */
  | { readonly type: "redirect"; readonly leader?: string; readonly managers: ReadonlyArray<ManagerAddress> }
  | {
      readonly type: "session"
      /**
       * The `attempt` of the `register` message that this answers. The session is sent again when anything in it
       * changes.
       */
      readonly attempt: string
      readonly session: string
      /** Milliseconds between heartbeats, which the agent varies at random by up to a tenth. */
      readonly heartbeatPeriod: number
      readonly managers: ReadonlyArray<ManagerAddress>
      readonly wanted: DesiredNode
    }
  /** The session is not (or no longer) known here: register again. */
  | { readonly type: "session-lost"; readonly session: string }
  | { readonly type: "heartbeat-ack"; readonly session: string; readonly wanted: DesiredNode }
  /**
   * Asks the node to confirm that the leader knows the state of its tasks. `at` is by the leader's monotonic clock. It
   * is sent only to a node that has announced the feature "roll-calls".
   */
  | { readonly type: "roll-call"; readonly session: string; readonly at: number }
  /** The node's leaving is committed. */
  | { readonly type: "leave-ack" }
  | AssignmentMessage
  /** No node sends new connections to these tasks any more. */
  | { readonly type: "drained"; readonly session: string; readonly tasks: ReadonlyArray<string> }
  /** The reports of this batch are committed. */
  | { readonly type: "statuses-ack"; readonly session: string; readonly batch: number }
  /** This batch is committed, except for the requests that are refused. Addresses come with the networks' records. */
  | {
      readonly type: "attachments-ack"
      readonly session: string
      readonly batch: number
      readonly refused: ReadonlyArray<RefusedAttachment>
    }
  | LogOrder

/**
 * A message of assignments. If `complete`, it replaces all earlier assignments. Otherwise it continues the message with
 * the previous number.
 */
export interface AssignmentMessage {
  readonly type: "assignments"
  readonly session: string
  readonly sequence: number
  readonly complete: boolean
  readonly assign: ReadonlyArray<Assignment>
  /** Tasks that no longer belong to this node. Their containers are removed. */
  readonly remove: ReadonlyArray<string>
  /** What changed in the networks that the node is on. */
  readonly networks?: RecordChanges
  /** In a complete message: the IDs of the networks that the node's digests show to be up to date. */
  readonly unchanged?: ReadonlyArray<string>
  /** In a complete message: the node's digest of its tasks was right, so it keeps them, and `assign` is empty. */
  readonly keepsTasks?: true
  /** In a complete message: the cluster's `RestoredAt`. */
  readonly restoredAt?: number
  /**
   * All of the node's orders for volumes. If absent, the orders stay as they are, or in a complete message there are
   * none.
   */
  readonly volumes?: ReadonlyArray<VolumeOrder>
  /** One page of a message that is sent in pages. Only a node that has announced "assignment-pages" gets pages. */
  readonly page?: AssignmentPage
}

/** A task with everything that its node needs to run it. */
export interface Assignment {
  readonly task: Task
  readonly spec: TaskSpec
  /** The registry login for `task.Prefetch`. */
  readonly prefetchAuth?: string
  /** The task's unnamed volumes that are recorded on this node. Present only if its service keeps unnamed volumes. */
  readonly volumes?: ReadonlyArray<TaskVolume>
  /** The file times to set in the task's mounts of project files that have replaced earlier ones. */
  readonly fileTimes?: ReadonlyArray<MountTimes>
  /** The host name that the task's replica has had so far, and that the new container keeps. */
  readonly hostname?: string
  /** The name of the task's service, for the container's name and labels. */
  readonly serviceName: string
  /** The host folders on which the task's replica has not run on this node. Another database may be using them. */
  readonly newFolders?: ReadonlyArray<string>
  /** The task's service has run on its data before. */
  readonly hasRunOnData?: true
  /**
   * The databases of the task's project to whose directories the task writes, by service. They are sent for a job, a
   * task with hooks, or a task that may or may not be a database server itself.
   */
  readonly databases?: ReadonlyArray<readonly [string, ProjectDatabase]>
  /** For a job of `compose run`, which is in no stack: the project of the service that it copies. */
  readonly project?: string
  /** The host folders that must have files before the task's container is created or started. */
  readonly neededFolders?: ReadonlyArray<string>
  /** The `neededFolders` that may be empty after all, provided that they are still the folders with these facts. */
  readonly emptiedFolders?: ReadonlyArray<readonly [string, FolderFacts]>
  readonly serviceLabels?: Labels
  /**
   * Whether the container's log is rotated. This comes from the service's present labels, whereas `serviceLabels`
   * change only when its tasks are replaced.
   */
  readonly rotatesLog?: true
  /**
   * The task is a project's replica, in a version that has worked before, so its health is checked early. This matters
   * only until its container is created.
   */
  readonly hasWorked?: true
  /** The ports that are published in host mode, on the node's own address. */
  readonly ports?: ReadonlyArray<PortConfig>
  readonly secrets?: ReadonlyArray<SecretFile>
  readonly configs?: ReadonlyArray<ConfigFile>
  /** The networks that the task is on, without the ingress network. */
  readonly networks?: ReadonlyArray<Network>
}

export interface SecretFile {
  readonly id: string
  readonly spec: SecretSpec
}

export interface ConfigFile {
  readonly id: string
  readonly spec: ConfigSpec
}

/** A second host with the ID of a running node, which the sender's links have refused. */
export interface RefusedClone {
  readonly nodeId: string
  readonly address: string
}
