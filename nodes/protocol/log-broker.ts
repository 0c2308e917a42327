import type { Instant } from "../../core/instant.ts"
import type { LogEntry } from "./log-entry.ts"

/*
 * The protocol for task logs, between the manager where a client reads, the leader, and the agents. It goes through the
 * leader because only that is sure to have a link to every agent.
 *
 *   reader's manager --subscribe--> leader --logs (an order)--> agents of the nodes
 *   reader's manager <--batch------ leader <--log-batch-------- agent
 *   reader's manager --ack--------> leader --log-ack----------> agent
 *
 * The leader keeps no state: orders and batches name the reader's manager. A subscription is a lease: it is repeated
 * while the client reads, with the position in each task's log, and agents drop it when it is not. So lost messages,
 * restarted agents and new leaders neither lose nor repeat lines.
 *
 * An agent has one batch of a subscription in flight and sends the next when the client has taken it, so a slow client
 * slows down the engine's stream and nothing piles up.
 *
 * The leader cannot renew the lease for a task that was removed. The reader's manager does that with acknowledgements,
 * until it has the log's end.
 */

/**
 * A position in a task's log. `at` is the latest millisecond that any entry so far has had, and `skip` is the number of
 * entries since the first one of that millisecond.
 */
export interface LogPosition {
  readonly at: Instant
  readonly skip: number
}

export interface LogOptions {
  readonly follow: boolean
  /**
   * The number of last lines to read per task; undefined for all. It applies only if nothing of the task's log was read
   * yet.
   */
  readonly tail?: number
  readonly since?: Instant
  readonly stdout: boolean
  readonly stderr: boolean
}

/** What to read: all tasks of some services, and single tasks, both by their full IDs. */
export interface LogSelector {
  readonly services: ReadonlyArray<string>
  readonly tasks: ReadonlyArray<string>
}

/** The messages between a reader's manager and the leader. */
export type LogMessage =
  | {
      readonly type: "subscribe"
      readonly id: string
      readonly selector: LogSelector
      readonly options: LogOptions
      readonly read: Readonly<Record<string, LogPosition>>
    }
  | { readonly type: "unsubscribe"; readonly id: string; readonly nodes: ReadonlyArray<string> }
  /**
   * The leader's reply to each subscribe: where the tasks are. `gone`: all selected services and tasks were removed.
   */
  | {
      readonly type: "members"
      readonly id: string
      readonly members: ReadonlyArray<LogMember>
      readonly gone: boolean
    }
  | { readonly type: "batch"; readonly id: string; readonly nodeId: string; readonly batch: LogBatch }
  | { readonly type: "ack"; readonly id: string; readonly nodeId: string; readonly ack: LogAck }

/** A task that is or will be read. */
export interface LogMember {
  readonly taskId: string
  readonly serviceId: string
  readonly nodeId: string
  /** The task's name: service.slot.taskID. */
  readonly name: string
  readonly hostname: string
  /** Whether its node has a session with the leader. */
  readonly reachable: boolean
  /** Whether its node sends heartbeats, or still has time to find a new leader. */
  readonly isAwaited: boolean
}

/** A batch of log lines from an agent. `batchId` is unique in the cluster, for ever. */
export interface LogBatch {
  readonly batchId: string
  readonly parts: ReadonlyArray<LogPart>
}

/** What comes next in the log of a task, after `from` (undefined: from the beginning that the options name). */
export interface LogPart {
  readonly taskId: string
  readonly from?: LogPosition
  /** The reader's position after this part. It also counts lines of a stream that was not requested. */
  readonly to?: LogPosition
  readonly entries: ReadonlyArray<LogEntry>
  /** This is the last part: the task has ended, or `follow` is off. */
  readonly done: boolean
  /** Lines are lost, and one of the entries says why. */
  readonly hasGap?: boolean
}

/**
 * The reader's acknowledgement of a batch. `resume` lists the tasks for which the reader's position differs from the
 * agent's. An absent position means that nothing was read yet.
 */
export interface LogAck {
  readonly batchId: string
  readonly resume: ReadonlyArray<{ readonly taskId: string; readonly position?: LogPosition }>
  /** Removed tasks whose logs the reader still waits for. The agent responds with a batch, even an empty one. */
  readonly removed?: ReadonlyArray<string>
}

/** The leader's messages about a log subscription to an agent. */
export type LogOrder =
  | {
      readonly type: "logs"
      readonly id: string
      /** The node ID of the reader's manager. */
      readonly reader: string
      readonly tasks: ReadonlyArray<{ readonly taskId: string; readonly read?: LogPosition }>
      readonly options: LogOptions
    }
  | { readonly type: "logs-end"; readonly id: string }
  | { readonly type: "log-ack"; readonly id: string; readonly ack: LogAck }

/** A batch of log lines that an agent sends to the leader, for the manager `reader`. */
export interface LogBatchMessage {
  readonly type: "log-batch"
  readonly id: string
  readonly reader: string
  readonly batch: LogBatch
}

export const samePosition = (a: LogPosition | undefined, b: LogPosition | undefined): boolean =>
  a?.at === b?.at && a?.skip === b?.skip
