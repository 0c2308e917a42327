/** ID of a member: a positive integer that is never reused. */
export type MemberId = number

/** Stands for no member: no vote, no known leader. */
export const none = 0

/** A period with at most one leader (§5.1). Starts at 0, grows by elections, never goes back. */
export type Term = number

/** A position in the log. The first entry has index 1; index 0, of term 0, stands before it. */
export type Index = number

/**
 * The kinds of entries. A `command` is for the application. A `configuration` is a membership change, in the format of
 * encodeConfiguration().
 */
export type EntryKind = "command" | "configuration"

/** One entry of the replicated log. A new leader's first entry of its term is a command without data (§8). */
export interface Entry {
  readonly index: Index
  readonly term: Term
  readonly kind: EntryKind
  readonly data: Uint8Array
}

/** Persistent state besides the log (figure 2). */
export interface HardState {
  readonly term: Term
  readonly vote: MemberId | typeof none
  /** A lower bound of the commit index, because it is saved only along with other changes. */
  readonly commit: Index
  /** Set while the member recovers from an empty storage (`Behaviour.recoverEmpty`). */
  readonly recovering?: true
}

export const initialHardState: HardState = { term: 0, vote: none, commit: 0 }

/**
 * Membership of the group, as plain data in configuration entries and snapshots. Lists are in ascending order, without duplicates. A member is
 * at most one of: voter (in `voters`, `outgoing` or both), learner, removed.
 */
export interface ConfigurationData {
  /** Voters; a majority of them decides. */
  readonly voters: ReadonlyArray<MemberId>
  /** Joint consensus (§6): the old voters, a majority of which must agree, too. Otherwise empty. */
  readonly outgoing: ReadonlyArray<MemberId>
  /** Members without a vote. */
  readonly learners: ReadonlyArray<MemberId>
  /** Learners that become voters once they have caught up. */
  readonly joining: ReadonlyArray<MemberId>
  /** Old voters that become learners at the end of joint consensus. */
  readonly demoted: ReadonlyArray<MemberId>
  /** Former members, whose IDs are never reused. */
  readonly removed: ReadonlyArray<MemberId>
}

/** Describes a snapshot: it replaces the entries up to (`index`, `term`), and has the configuration at that point. */
export interface SnapshotMetadata {
  readonly index: Index
  readonly term: Term
  readonly configuration: ConfigurationData
  /** The checksum of the snapshot's data, from checksum(). */
  readonly checksum: number
}

/** A snapshot with its data: the application's state after the entry (`index`, `term`). */
export interface Snapshot extends SnapshotMetadata {
  readonly data: Uint8Array
}

/**
 * One atomic write to a member's storage, in this order: replace the snapshot, delete the entries up to and including `compactTo`, delete those
 * from `truncateFrom` on, append `entries`.
 */
export interface Save {
  readonly hardState?: HardState | undefined
  /** A snapshot to store. It must be newer than the stored one. */
  readonly snapshot?: Snapshot | undefined
  /**
   * The last entry to delete, at most the snapshot's index. It may be beyond the last entry: the log is then empty and
   * continues after it.
   */
  readonly compactTo?: Index | undefined
  /** The first entry to delete from the end of the log. It must be one that remains after `compactTo`. */
  readonly truncateFrom?: Index | undefined
  /** The consecutive entries to append. The first one follows the last entry that remains, or `compactTo`. */
  readonly entries: ReadonlyArray<Entry>
}

/** Role of a member. `pre-candidate`: see Behaviour.preVote. `stopped`: it was removed from the group, and ignores all inputs. */
export type Role = "follower" | "pre-candidate" | "candidate" | "leader" | "stopped"
