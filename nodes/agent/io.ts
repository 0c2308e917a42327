import type { ClockChange } from "../../core/clock.ts"
import type { Instant } from "../../core/instant.ts"
import type { DiskReport, NodeDescription, NodeProblem } from "../../core/model/node.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import type { Random } from "../../core/random.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { EngineCommand, EngineEvent } from "../engine/engine.ts"
import type { MarksListed, VolumeCommand, VolumeEvent } from "../engine/volumes.ts"
import type { RecordChanges } from "../network/record.ts"
import type {
  AgentMessage,
  AttachmentRequest,
  DesiredNode,
  DispatchMessage,
  ManagerAddress,
  ManagerRedirect,
  RefusedAttachment,
  RefusedClone,
} from "../protocol/dispatcher.ts"
import type { Peer } from "../protocol/peer.ts"
import type { AgentTiming } from "./timing.ts"

export type AgentInput =
  | ClockChange
  | { readonly type: "message"; readonly from: Peer; readonly message: DispatchMessage }
  | { readonly type: "engine"; readonly event: EngineEvent }
  | { readonly type: "volume"; readonly event: VolumeEvent | MarksListed }
  /** A list of managers from a node that may not be a manager itself. */
  | { readonly type: "redirect"; readonly from: string; readonly redirect: ManagerRedirect }
  /** The link to a manager is up again. What was sent to that manager while the link was down is lost. */
  | { readonly type: "link-up"; readonly manager: string }
  /** The link to a manager broke. This only speeds up failover: missed heartbeats are detected too. */
  | { readonly type: "link-down"; readonly manager: string }
  /** The node has a new certificate, and with it a new description and list of managers. */
  | {
      readonly type: "describe"
      readonly description: NodeDescription
      readonly managers: ReadonlyArray<ManagerAddress>
    }
  /** All standalone containers on swarm networks, including those that are being created. */
  | { readonly type: "attachments"; readonly attachments: ReadonlyArray<AttachmentRequest> }
  /** The IDs of all nodes that this one cannot reach over the swarm networks. */
  | { readonly type: "unreachable"; readonly nodes: ReadonlyArray<string> }
  /** The nodes that are down although their hosts respond to this node's probes. */
  | { readonly type: "answering"; readonly nodes: ReadonlyArray<string> }
  /** All problems that the host knows of. */
  | { readonly type: "problems"; readonly problems: ReadonlyArray<NodeProblem> }
  | { readonly type: "disk"; readonly disk: DiskReport | undefined }
  /** A link of this host has dropped a message that its peer would refuse. */
  | { readonly type: "unsent"; readonly reason: string }
  | { readonly type: "clone-refused"; readonly clone: RefusedClone }
  /** The host has applied the oldest unconfirmed `networks` output. */
  | { readonly type: "applied" }
  /** The node leaves its swarm: the agent removes its tasks, notifies the managers, and then outputs `left`. */
  | { readonly type: "leave" }
  /**
   * The host shuts down: the agent starts no further task, has its tasks withdrawn from traffic, and outputs
   * `withdrawn`.
   */
  | { readonly type: "withdraw" }
  /** The host has a new address. The next registration reports it. */
  | { readonly type: "address"; readonly addr: string; readonly managerAddr: string }

export type AgentOutput =
  | { readonly type: "send"; readonly to: string; readonly message: AgentMessage }
  /** Changes to the node's networks. `complete`: they replace all earlier records. */
  | { readonly type: "networks"; readonly changes: RecordChanges; readonly complete: boolean }
  /** New connections are to avoid these nodes, and no others: see NetworkView.setUnreachable. */
  | { readonly type: "unreachable"; readonly nodes: ReadonlyArray<string> }
  /** Attachments of standalone containers that the leader refused. */
  | { readonly type: "attachments-refused"; readonly refused: ReadonlyArray<RefusedAttachment> }
  | { readonly type: "command"; readonly number: number; readonly command: EngineCommand }
  | { readonly type: "volume"; readonly command: VolumeCommand }
  /** The node's desired role or root certificate changed. */
  | { readonly type: "wanted"; readonly wanted: DesiredNode }
  /** The address of a manager that the agent is about to contact. It came from a node that is not a manager. */
  | { readonly type: "know"; readonly nodeId: string; readonly addr: string }
  /** The list of managers changed. */
  | { readonly type: "managers"; readonly managers: ReadonlyArray<ManagerAddress> }
  /** The agent is finished: all tasks are removed, and the managers were notified or are unreachable. */
  | { readonly type: "left" }
  /** All nodes now prefer the tasks of other nodes. */
  | { readonly type: "withdrawn" }
  /** For observers: a session began, or ended. */
  | { readonly type: "session"; readonly manager: string; readonly session: string }
  | { readonly type: "session-over"; readonly manager: string; readonly session: string }
  /** For observers: the engine became unreachable, or reachable again if `error` is undefined. */
  | { readonly type: "engine"; readonly error: string | undefined }
  /** For observers: a task's status changed on this node. */
  | { readonly type: "task"; readonly taskId: string; readonly status: TaskStatus }

export interface AgentOptions {
  readonly nodeId: string
  readonly description: NodeDescription
  /** The address under which others reach this node. */
  readonly addr: string
  /** "ip:port" of the node's own manager, if it is or becomes one. */
  readonly managerAddr?: string
  /** The managers to try first. Later ones are learned from them. */
  readonly managers: ReadonlyArray<ManagerAddress>
  readonly random: Random
  readonly now: Instant
  readonly timing?: Partial<AgentTiming>
  /** Whose behaviour the agent follows: Drydock's, which is the default, or that of Docker's swarm. */
  readonly policy?: Policy | undefined
  /** The host carries out `volume` commands. Without that, the node accepts no orders for volumes. */
  readonly handlesVolumes?: boolean
  /** The host takes time to change its networks, and confirms each change with `applied`. */
  readonly confirmsNetworks?: boolean
}
