import type { Answer } from "../../../core/errors.ts"
import type { Instant } from "../../../core/instant.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { NetworkView } from "../../../nodes/network/view.ts"
import type { Envelope } from "../../../nodes/protocol/envelope.ts"
import type { MemberId } from "../../../raft/index.ts"

/** One entry of the cluster's log, observed when the first manager has applied it. */
export interface CommittedEntry {
  readonly at: Instant
  readonly index: number
  readonly changes: ReadonlyArray<Applied>
  /**
   * The cluster's objects after the entry. A cycle decides on this state, because requests and reports come before the
   * control loops.
   */
  readonly after: ClusterStore
  /** Nodes whose heartbeat was overdue shortly before the leader proposed the entry. */
  readonly overdue?: ReadonlyArray<string> | undefined
}

/** A container that runs at this moment, even if its host is cut off. */
export interface RunningContainer {
  readonly taskId: string
  readonly nodeId: string
}

/** What the engines really run, whatever the managers believe. */
export interface ObservedEngines {
  readonly at: Instant
  /** A clock that stops while no write can commit. It measures how long the managers take to act. */
  readonly quorumTime: Instant
  readonly running: ReadonlyArray<RunningContainer>
  /** The view of its networks that each running node has, by node ID. */
  readonly views: ReadonlyMap<string, NetworkView>
  /** Nodes whose engines do not respond, each with the manager that its agent is connected to. */
  readonly withoutEngine: ReadonlyMap<string, string>
  /** The cluster's objects as of the last committed entry. */
  readonly store: ClusterStore
}

/** The Raft group as the leader sees it, in a configuration that need not be committed yet. */
export interface ObservedRaftGroup {
  readonly at: Instant
  /** The index of the entry with this configuration. */
  readonly index: number
  readonly voters: ReadonlyArray<MemberId>
  /** When each member last produced an output. A running member does so several times a second. */
  readonly lastHeard: ReadonlyMap<MemberId, Instant>
}

/** A message as it leaves a manager. It need not arrive. */
export interface SentMessage {
  readonly at: Instant
  readonly envelope: Envelope
  /** Whether the message's sender leads in the highest term. */
  readonly isFromLeader: boolean
}

/** A manager's answer to one of its own clients. */
export interface Reply {
  readonly at: Instant
  readonly host: string
  readonly answer: Answer<unknown>
}

/**
 * Checks a property that must hold at all times. Each instance remembers one run. Its methods return a description of
 * the violation, or undefined if there is none.
 */
export interface Checker {
  readonly name: string
  /** Whether the run has had a case in which the property could have failed. */
  readonly isTested?: boolean
  /** Called for every message except Raft's. */
  sent?(message: SentMessage): string | undefined
  replied?(reply: Reply): string | undefined
  committed?(entry: CommittedEntry): string | undefined
  engines?(engines: ObservedEngines): string | undefined
  group?(group: ObservedRaftGroup): string | undefined
}

/** A property did not hold. */
export class OrchestrationViolation extends Error {
  override readonly name = "OrchestrationViolation"
  readonly checker: string
  readonly at: Instant
  constructor(checker: string, at: Instant, what: string) {
    super(`${checker}: ${what}`)
    this.checker = checker
    this.at = at
  }
}
