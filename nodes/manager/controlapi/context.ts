import type { Instant } from "../../../core/instant.ts"
import type { Version } from "../../../core/model/common.ts"
import type { ReleaseRecord } from "../../../core/model/stack.ts"
import type { Random } from "../../../core/random.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { HasConfirmed } from "../../../scheduler/confirmations.ts"
import type { Silences } from "../../../scheduler/control-plane.ts"
import type { Examiner } from "../stacks/examiner.ts"

/** The leader's live view of the managers, which is not in the store. */
export interface Managers {
  /** The leader's node ID. */
  readonly leader: string
  /** Node IDs of the managers that recently responded to the leader, including itself. */
  readonly reachable: ReadonlySet<string>
}

/** What the leader has seen of releases over time. It keeps this in memory, not in the store. */
export interface Judging {
  /** The time by the leader's monotonic clock. */
  readonly now: Instant
  /** The index of the last entry that the leader has applied. */
  readonly index: number
  readonly examinerFor: (record: ReleaseRecord, waiter: number) => Examiner
  /**
   * Whether a node seems to have confirmed its tasks, for a verdict that cannot wait for the node's answer. It is false
   * only if the node is known to be silent.
   */
  readonly seemsConfirmed: HasConfirmed
}

/** Context of a request: the transaction of the leader's control cycle, shared with the cycle's other requests. */
export interface ControlContext {
  readonly tx: Transaction
  /** The wall-clock time, which is meant for timestamps and not for deadlines. */
  readonly now: Instant
  readonly random: Random
  readonly managers: Managers
  readonly silences?: Silences
  readonly judging?: Judging | undefined
  /**
   * The write is one step of a release. The release checks the published ports and maintains its records for all steps
   * together, so the step does not.
   */
  readonly isRelease?: boolean
  /** The write is one step of a stack's rollback. */
  readonly isRollback?: boolean
  /** The write is part of a deploy, or of its preview, that comes before its images are uploaded. */
  readonly isBeforeUpload?: boolean
}

/**
 * The object with a version that clients can read. An object written earlier in the same transaction has none yet; it
 * is shown with version 0, so that an update based on it fails as out of sequence.
 */
export const withShownVersion = <T extends { readonly Version: Version }>(object: T): T =>
  object.Version.Index < 0 ? { ...object, Version: { Index: 0 } } : object
