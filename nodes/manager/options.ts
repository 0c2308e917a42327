import type { InvariantViolation } from "../../core/errors.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import type { Random } from "../../core/random.ts"
import type { ChangeSet } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { Limits, MemberId, PersistentState, Timing } from "../../raft/index.ts"
import type { ManagerAddress } from "../protocol/dispatcher.ts"
import type { BootstrapOptions } from "./initial-members.ts"
import type { RaftObserver } from "./raft-store.ts"

export interface ManagerOptions {
  readonly nodeId: string
  /** The ID of its Raft member. */
  readonly raftId: MemberId
  /** "ip:port" where the other managers reach this one. */
  readonly addr: string
  /** The contents of a new swarm, for its first managers. Without it the manager joins an existing one. */
  readonly founding?: BootstrapOptions | undefined
  /** The index of the entry with which `--force-new-cluster` made this manager the only one. */
  readonly recoveredAt?: number | undefined
  /** The other managers to contact until the store names them. */
  readonly remotes?: ReadonlyArray<ManagerAddress>
  readonly random: Random
  readonly now: Instant
  /** The Raft state that the manager's storage had at the start. */
  readonly stored: PersistentState
  readonly observeRaft?: RaftObserver | undefined
  /** Logs a failed assertion, which the manager then survives. Without it, the step throws. */
  readonly logAssertion?: ((violation: InvariantViolation) => void) | undefined
  readonly limits?: Partial<Limits> | undefined
  /** How large the store may get. Default: `limits.storeBytes`. */
  readonly storeBytes_max?: number | undefined
  /** Overrides Raft's default timeouts. */
  readonly timing?: Partial<Timing> | undefined
  /** Whether the member asks for pre-votes before it starts an election. Default: true. */
  readonly preVote?: boolean | undefined
  /** How long a leader lets the commit index wait for the next append. See Raft's `Behaviour`. Default: 0. */
  readonly commitDelay_ms?: Millis | undefined
  /** The shortest election timeout, in place of the swarm's setting, which only a leader can change. */
  readonly electionTimeout_ms?: Millis | undefined
  /** Reads an entry of the log, by its index. Default: `decodeChangeSet`. */
  readonly decode?: ((data: Uint8Array, index: number) => ChangeSet) | undefined
  /**
   * Makes a snapshot of the store. `last` is the entry that changed it last, where it is known. Default:
   * `store.encode()`.
   */
  readonly encode?: ((store: ClusterStore, last: Uint8Array | undefined) => Uint8Array) | undefined
  /** Whether the storage writes large snapshots ahead of their saves, when the manager outputs `prepare`. */
  readonly prepares?: boolean | undefined
}

/**
 * The swarm's settings for log compaction: entries between two snapshots, and older entries kept for slow followers.
 */
export interface Compaction {
  readonly interval_entries: number
  readonly tail_entries: number
}

/** The swarm's settings for log compaction. Undefined while it has none. */
export function compactionOf(store: Reader): Compaction | undefined {
  for (const { Spec } of store.all("clusters")) {
    const { SnapshotInterval = 0, LogEntriesForSlowFollowers = 500 } = Spec.Raft
    if (SnapshotInterval > 0) return { interval_entries: SnapshotInterval, tail_entries: LogEntriesForSlowFollowers }
  }
  return undefined
}
