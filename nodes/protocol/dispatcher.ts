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
 * The protocol between agents and the dispatcher. Links may lose, repeat or delay messages, so both ends number what must arrive and repeat it
 * until it is confirmed.
 */

/** The longest engine error that a node reports, in characters. */
export const engineError_max = 256

/** The beginning of that error if the engine answers, but its description exceeds a limit. */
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
  /** `attempt` is unique; a repeated message has the same. */
  | {
      readonly type: "register"
      readonly attempt: string
      readonly description: NodeDescription
      readonly addr: string
      /** "ip:port" of its manager, if it has or gets one. */
      readonly managerAddr?: string
      /** Digests of what the node knows of its networks, by ID. What is unchanged need not be sent again. */
      readonly networks?: Readonly<Record<string, string>>
      /** The same for the tasks that it was assigned: see task-digest.ts. */
      readonly tasks?: string
      readonly engineError?: string
      /** Tasks whose containers run, and which the node was not told to stop. */
      readonly running?: ReadonlyArray<string>
      /** For `Node.Features`. */
      readonly features?: ReadonlyArray<string>
    }
  | {
      readonly type: "heartbeat"
      readonly session: string
      /** Why the node's engine does not answer; absent while it does. */
      readonly engineError?: string
      /** All that the node knows to be broken. Managers before 0.5.0 ignore it. */
      readonly problems?: ReadonlyArray<NodeProblem>
      /** For `NodeStatus.Answering`. Managers before 0.12.0 ignore it. */
      readonly answering?: ReadonlyArray<string>
      /** Absent while its disk is healthy. */
      readonly disk?: DiskReport
      /** The marks on its disk, after each registration and until acknowledged. Managers before 0.6.0 ignore them. */
      readonly marks?: ReadonlyArray<MarkedVolume>
      readonly clone?: RefusedClone
      /** What the node cannot send, and why. Managers before 0.11.0 ignore it. */
      readonly unsent?: string
      /** Answers the roll call with this `at`: all that the node knew of its tasks then is committed. */
      readonly confirms?: number
      /** The daemon stops, and its containers keep running. It is acknowledged once that is committed. */
      readonly stopping?: boolean
    }
  /**
   * Confirms assignment messages up to this number. `applied` is the last one that the host's networks reflect. If
   * absent, it is the same number.
   */
  | {
      readonly type: "assigned"
      readonly session: string
      readonly sequence: number
      readonly applied?: number
      /** How many pages of the next message have arrived. */
      readonly pages?: number
    }
  /** These tasks are to end, and wait until no node sends them new connections. */
  | {
      readonly type: "draining"
      readonly session: string
      readonly tasks: ReadonlyArray<string>
      /** The host is shutting down: withdraw these tasks from traffic first. Managers before 0.5.0 ignore it. */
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
  /** Only in reply to orders, so a leader that gives none never gets it. */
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
  /** How many more the engine will give it, such as its short ID. Only the node itself reads this. */
  readonly laterNames?: number
  /** The IPv4 address that it is to have; absent: any. */
  readonly address?: string
}

/** The changes of a node's attached containers. `drop` has the IDs of those that are gone. Both may be repeated. */
export interface AttachmentChanges {
  readonly put: ReadonlyArray<AttachmentRequest>
  readonly drop: ReadonlyArray<string>
}

/** Docker's error for a container whose request the managers do not answer in time. */
export const attachTimedOut =
  "attaching to network failed, make sure your network options are correct and check manager logs: context deadline exceeded"

export interface RefusedAttachment {
  readonly id: string
  /** An HTTP status and Docker's words. */
  readonly status: number
  readonly message: string
}

export type DispatchMessage =
  /** Who leads; `leader` is absent while none is known. A new leader sends this to every node and names itself. */
  | { readonly type: "redirect"; readonly leader?: string; readonly managers: ReadonlyArray<ManagerAddress> }
  | {
      readonly type: "session"
      /** From the `register` message. The session is sent again when anything in it changes. */
      readonly attempt: string
      readonly session: string
      /** Milliseconds between heartbeats, each to be varied by a tenth. */
      readonly heartbeatPeriod: number
      readonly managers: ReadonlyArray<ManagerAddress>
      readonly wanted: DesiredNode
    }
  /** The session is not (or no longer) known here: register again. */
  | { readonly type: "session-lost"; readonly session: string }
  | { readonly type: "heartbeat-ack"; readonly session: string; readonly wanted: DesiredNode }
  /** Only for a node that has announced "roll-calls". `at`: by the leader's monotonic clock. */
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
  /** Complete messages: the networks that the node's digests show to be up to date. */
  readonly unchanged?: ReadonlyArray<string>
  /** Complete messages: the node's digest of its tasks was right, so it keeps them, and `assign` is empty. */
  readonly keepsTasks?: true
  /** Complete messages: the cluster's `RestoredAt`. Leaders before 0.7.0 do not say. */
  readonly restoredAt?: number
  /** All of the node's orders for volumes. Absent: as before, or in a complete message none. */
  readonly volumes?: ReadonlyArray<VolumeOrder>
  /** Only for a node that has announced "assignment-pages". */
  readonly page?: AssignmentPage
}

/** A task with everything that its node needs to run it. */
export interface Assignment {
  readonly task: Task
  readonly spec: TaskSpec
  /** The registry login for `task.Prefetch`. */
  readonly prefetchAuth?: string
  /** Present if its service keeps unnamed volumes: those that are recorded on this node. */
  readonly volumes?: ReadonlyArray<TaskVolume>
  /** For the mounts of project files that have replaced others. */
  readonly fileTimes?: ReadonlyArray<MountTimes>
  /** The host name that its replica has had so far. */
  readonly hostname?: string
  /** Shown in container names and labels. */
  readonly serviceName: string
  /** The host folders on which its replica has not run on this node. Another database may be using them. */
  readonly newFolders?: ReadonlyArray<string>
  /** Its service has run on its data before. Leaders before 0.13.0 do not say. */
  readonly hasRunOnData?: true
  /** For a job, a task with steps, or an uncertain server: its project's databases to whose directories it writes, by service. */
  readonly databases?: ReadonlyArray<readonly [string, ProjectDatabase]>
  /** For a job of `compose run`, which is in no stack: the project of the service that it copies. */
  readonly project?: string
  /** The host folders that must have files. */
  readonly neededFolders?: ReadonlyArray<string>
  /** Those of them that may be empty, if they are still the folders with these facts. */
  readonly emptiedFolders?: ReadonlyArray<readonly [string, FolderFacts]>
  readonly serviceLabels?: Labels
  /** From the service's present labels. `serviceLabels` change only when its tasks are replaced. */
  readonly rotatesLog?: true
  /** It is a project's replica in a version that has worked. This matters only until its container is created. */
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
