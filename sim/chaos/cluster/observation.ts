import type { Answer } from "../../../core/errors.ts"
import type { Instant } from "../../../core/instant.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { NetworkView } from "../../../nodes/network/view.ts"
import type { Envelope } from "../../../nodes/protocol/envelope.ts"
import type { MemberId } from "../../../raft/index.ts"

/** One entry of the cluster's log, seen when the first manager has applied it. */
export interface CommittedEntry {
  readonly at: Instant
  readonly index: number
  readonly changes: ReadonlyArray<Applied>
  /**
   * The cluster's objects after the entry. What a cycle decides, it decides on this state: requests and reports come
   * before the loops.
   */
  readonly after: ClusterStore
  /** Nodes whose heartbeat was overdue shortly before the leader proposed the entry. */
  readonly overdue?: ReadonlyArray<string> | undefined
}

/** A container that runs at this moment, wherever its host may be cut off to. */
export interface RunningContainer {
  readonly taskId: string
  readonly nodeId: string
}

/** What the engines really run, whatever the managers believe. */
export interface ObservedEngines {
  readonly at: Instant
  /** A clock that stands while no write can commit: for how long the managers may take to act. */
  readonly quorumTime: Instant
  readonly running: ReadonlyArray<RunningContainer>
  /** What each node that is up believes of its networks. */
  readonly views: ReadonlyMap<string, NetworkView>
  /** Nodes whose engines do not answer, each with the manager that its agent is in touch with. */
  readonly withoutEngine: ReadonlyMap<string, string>
  /** The cluster's objects as of the last committed entry. */
  readonly store: ClusterStore
}

/** The consensus group as the manager has it that leads, in a configuration that need not be committed yet. */
export interface ObservedRaftGroup {
  readonly at: Instant
  /** Index of the entry that made it so. */
  readonly index: number
  readonly voters: ReadonlyArray<MemberId>
  /** When each member last did something: those that are up do several times a second. */
  readonly lastHeard: ReadonlyMap<MemberId, Instant>
}

/** A message as it leaves a manager. It need not arrive. */
export interface SentMessage {
  readonly at: Instant
  readonly envelope: Envelope
  /** Whether its sender leads in the highest term. */
  readonly isFromLeader: boolean
}

/** A manager's answer to one of its own clients. */
export interface Reply {
  readonly at: Instant
  readonly host: string
  readonly answer: Answer<unknown>
}

/**
 * A property that must hold at all times. Each instance remembers one run. What is wrong is told in words; undefined:
 * all is well.
 */
export interface Checker {
  readonly name: string
  /** Whether the run has had a case in which the property could have failed. */
  readonly isTested?: boolean
  /** Every message but those of Raft. */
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
