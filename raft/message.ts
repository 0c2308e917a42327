import type { Entry, Index, SnapshotMetadata, Term } from "./types.ts"

/** RequestVote, with the last entry of the candidate's log (§5.2, §5.4.1). */
export interface Vote {
  readonly type: "vote"
  readonly term: Term
  readonly lastIndex: Index
  readonly lastTerm: Term
  /** Whether the leader itself asked the candidate to take over. If so, members vote even though they have a leader. */
  readonly transfer: boolean
}

/** Reply to Vote. */
export interface VoteReply {
  readonly type: "vote-reply"
  readonly term: Term
  readonly granted: boolean
}

/** Asks whether a vote in `term`, which has not begun, would be granted (dissertation, §9.6). */
export interface PreVote {
  readonly type: "pre-vote"
  readonly term: Term
  readonly lastIndex: Index
  readonly lastTerm: Term
}

/** Reply to PreVote. `term`: if granted, that of the request, otherwise the sender's own. */
export interface PreVoteReply {
  readonly type: "pre-vote-reply"
  readonly term: Term
  readonly granted: boolean
}

/** AppendEntries: entries that follow (`prevIndex`, `prevTerm`), and the leader's commit index (§5.3). */
export interface Append {
  readonly type: "append"
  readonly term: Term
  readonly prevIndex: Index
  readonly prevTerm: Term
  readonly entries: ReadonlyArray<Entry>
  readonly commit: Index
}

/**
 * Reply to Append. Accepted: the follower's durable log equals the leader's up to `index`. Rejected: the logs differ at `index`; the hint is the
 * last entry at which they may agree, so that the leader can skip whole terms (end of §5.3).
 */
export interface AppendReply {
  readonly type: "append-reply"
  readonly term: Term
  readonly accepted: boolean
  readonly index: Index
  readonly hintIndex: Index
  readonly hintTerm: Term
}

/** Heartbeat. `commit` is at most what the receiver has acknowledged. */
export interface Heartbeat {
  readonly type: "heartbeat"
  readonly term: Term
  readonly commit: Index
  /**
   * The number of the heartbeat round, for ReadIndex (§8). A member that answers still followed this leader after the
   * round began.
   */
  readonly round: number
}

/** Reply to Heartbeat. */
export interface HeartbeatReply {
  readonly type: "heartbeat-reply"
  readonly term: Term
  readonly round: number
}

/** InstallSnapshot: a chunk of the leader's snapshot (§7). Once all of it is durable, it is acknowledged like an append. */
export interface SnapshotChunk {
  readonly type: "snapshot"
  readonly term: Term
  readonly snapshot: SnapshotMetadata
  /** Size of the whole snapshot, in bytes. */
  readonly size: number
  readonly offset: number
  readonly data: Uint8Array
  /** Checksum of this chunk. */
  readonly checksum: number
}

/** The follower has the first `offset` bytes of the snapshot at `index`, and asks for the next chunk. */
export interface SnapshotReply {
  readonly type: "snapshot-reply"
  readonly term: Term
  readonly index: Index
  readonly offset: number
}

/** The snapshot at `index` is larger than the follower accepts (`limits.snapshot_bytes_max`). */
export interface SnapshotRefused {
  readonly type: "snapshot-refused"
  readonly term: Term
  readonly index: Index
}

/** A follower asks for the read index: how far it must have applied to answer its reads. */
export interface ReadIndex {
  readonly type: "read-index"
  readonly term: Term
  readonly request: number
}

/** Reply to ReadIndex. */
export interface ReadIndexReply {
  readonly type: "read-index-reply"
  readonly term: Term
  readonly request: number
  readonly index: Index
}

/** A recovering member asks the leader which entries it needs to vote again. Its log ends at `lastIndex`. */
export interface Recover {
  readonly type: "recover"
  readonly term: Term
  readonly request: number
  readonly lastIndex: Index
}

/** Reply to Recover, once a quorum has confirmed the leader: the member needs the entries up to `index`. */
export interface RecoverReply {
  readonly type: "recover-reply"
  readonly term: Term
  readonly request: number
  readonly index: Index
}

/** The leader asks an up-to-date follower to start an election at once (dissertation, §3.10). */
export interface TimeoutNow {
  readonly type: "timeout-now"
  readonly term: Term
}

/** Tells the receiver that its removal from the group is committed. */
export interface Removed {
  readonly type: "removed"
  readonly term: Term
}

/** Messages between members. They may be lost, repeated, late and out of order. */
export type Message =
  | Vote
  | VoteReply
  | PreVote
  | PreVoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | SnapshotChunk
  | SnapshotReply
  | SnapshotRefused
  | ReadIndex
  | ReadIndexReply
  | Recover
  | RecoverReply
  | TimeoutNow
  | Removed
