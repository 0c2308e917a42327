import type { ClockChange } from "../../core/clock.ts"
import type { Answer } from "../../core/errors.ts"
import type { DiskReport } from "../../core/model/node.ts"
import type { Applied } from "../../core/store/change.ts"
import type { MemberId, Role, SaveOutput, Term, Ticket } from "../../raft/index.ts"
import type { NetworkRecord } from "../network/record.ts"
import type { ManagerAddress } from "../protocol/dispatcher.ts"
import type { Envelope } from "../protocol/envelope.ts"
import type { LogOptions, LogSelector } from "../protocol/log-broker.ts"
import type { Peer } from "../protocol/peer.ts"
import type { ControlRequest } from "./controlapi/request.ts"
import type { LogChunk } from "./log-broker/chunk.ts"
import type { PrepareOutput } from "./raft-store.ts"

export type ManagerInput =
  | ClockChange
  | { readonly type: "message"; readonly from: Peer; readonly envelope: Envelope }
  /**
   * A client's request at this manager's own API; `number` comes back with the reply. With `streams`, the answer to a
   * list may be a Listing.
   */
  | { readonly type: "request"; readonly number: number; readonly request: ControlRequest; readonly streams?: boolean }
  | { readonly type: "saved"; readonly ticket: Ticket }
  /** A disk write failed: see RaftInput. */
  | { readonly type: "save-failed"; readonly ticket: Ticket }
  /** The snapshot of the output `prepare` is written, or could not be. */
  | { readonly type: "prepared"; readonly index: number }
  /** What is wrong with this host's disk. Undefined means that it is healthy again. */
  | { readonly type: "disk"; readonly disk: DiskReport | undefined }
  | LogInput
  /** The list of managers that this node's agent has learned. */
  | { readonly type: "managers"; readonly managers: ReadonlyArray<ManagerAddress> }
  /** The link to another node broke; it may come back. */
  | { readonly type: "link-down"; readonly nodeId: string; readonly timedOut?: boolean }
  /** A node has asked for a link, and its release is too old. */
  | { readonly type: "release-refused"; readonly nodeId: string; readonly release: string }
  /** Nodes' messages have been waiting this long, so their heartbeats may be among them. */
  | { readonly type: "links-behind"; readonly waited_ms: number }
  /** This manager is about to stop: if it leads, it transfers leadership. */
  | { readonly type: "hand-over" }

/** The inputs from clients that read logs. */
export type LogInput =
  /** A client of this manager starts reading logs. `number` is returned with every chunk, and must not be reused. */
  | {
      readonly type: "logs"
      readonly number: number
      readonly selector: LogSelector
      readonly options: LogOptions
    }
  /** The client has taken the chunk with this ticket: the next may come. */
  | { readonly type: "logs-taken"; readonly number: number; readonly ticket: string }
  | { readonly type: "logs-stop"; readonly number: number }

export type ManagerOutput =
  | SaveOutput
  | PrepareOutput
  /** Sends an envelope to the node with the ID `to`. */
  | { readonly type: "send"; readonly to: string; readonly envelope: Envelope }
  /**
   * Asks for network records to be encoded now, because later messages will share this array. That keeps the step that
   * sends them short.
   */
  | { readonly type: "encode-ahead"; readonly records: ReadonlyArray<NetworkRecord> }
  | { readonly type: "reply"; readonly number: number; readonly answer: Answer<unknown> }
  | { readonly type: "logs"; readonly number: number; readonly chunk: LogChunk }
  /** Another manager's address: "ip:port". */
  | { readonly type: "peer-address"; readonly nodeId: string; readonly addr: string }
  /** This manager's Raft member has become a voter of the consensus group. */
  | { readonly type: "voter" }
  /** A committed entry removed this manager's Raft member from the group. This manager has stopped. */
  | { readonly type: "removed" }
  /**
   * Another manager claims that this one was removed. That is not trusted: the node renews its certificate to find out.
   */
  | { readonly type: "removal-claimed"; readonly by: string | undefined }
  /**
   * An entry of the log was applied to this manager's store. If a snapshot has replaced the store, `changes` is empty.
   */
  | { readonly type: "applied"; readonly index: number; readonly changes: ReadonlyArray<Applied> }
  /** The Raft member's role, term or leader has changed. `leader` is a member's ID, or 0 when none is known. */
  | { readonly type: "role"; readonly role: Role; readonly term: Term; readonly leader: MemberId }

/** Role, term and leader of a manager's member of the consensus group. */
export type SoftState = Pick<Extract<ManagerOutput, { readonly type: "role" }>, "role" | "term" | "leader">
