import type { Message } from "./message.ts"
import type { ConfigurationData, Entry, Index, MemberId, none, Role, Save, Snapshot, Term } from "./types.ts"

/** The number of a save. Saves are numbered in the order in which they are output. */
export type Ticket = number

/** Inputs of `Raft.step()`. */
export type RaftInput =
  /** The time of nextWake() has come. */
  | { readonly type: "wake" }
  | { readonly type: "message"; readonly from: MemberId; readonly message: Message }
  /** The save with this ticket, and all earlier ones, are durable. */
  | { readonly type: "saved"; readonly ticket: Ticket }
  /**
   * The save with this ticket failed. Neither it nor a later one may become durable. The member steps down and saves again after
   * `timing.saveRetry_ms`.
   */
  | { readonly type: "save-failed"; readonly ticket: Ticket }
  /** A snapshot: the application's state after the entry at `index`, in answer to `snapshot-due`. */
  | { readonly type: "snapshot"; readonly index: Index; readonly data: Uint8Array }

/** A save that the driver must make durable. */
export interface SaveOutput extends Save {
  readonly type: "save"
  readonly ticket: Ticket
}

/** Outputs of every call of `Raft`, to be executed in order. */
export type RaftOutput =
  /** Make this durable, then pass the input `saved`. Saves complete in order. */
  | SaveOutput
  /** Send this message. It may be lost, repeated or late. */
  | { readonly type: "send"; readonly to: MemberId; readonly message: Message }
  /**
   * Apply these entries, except those of kind `configuration` and empty ones. Within one process, every committed entry comes once, in order,
   * and only when it is durable here.
   */
  | { readonly type: "committed"; readonly entries: ReadonlyArray<Entry> }
  /**
   * Replace the application's state with the snapshot's. The entries up to its index are not delivered. This is also
   * the first output after a start, unless `restored.applied` says that the application has those entries.
   */
  | { readonly type: "restore"; readonly snapshot: Snapshot }
  /** A snapshot is due: pass the input `snapshot` for this index or a later one, at once or later. */
  | { readonly type: "snapshot-due"; readonly index: Index }
  /** Answer these reads from the application's present state, which has all entries up to `index`. */
  | { readonly type: "read"; readonly index: Index; readonly contexts: ReadonlyArray<ReadContext> }
  /** The leader changed before these reads were confirmed: request them again. */
  | { readonly type: "read-lost"; readonly contexts: ReadonlyArray<ReadContext> }
  /** For observers: the role, the term or the known leader has changed. */
  | { readonly type: "role"; readonly role: Role; readonly term: Term; readonly leader: MemberId | typeof none }
  /** For observers: the configuration of the entry at `index` is in use. It need not be committed yet. */
  | { readonly type: "configuration"; readonly index: Index; readonly configuration: ConfigurationData }

/** An identifier of a read, chosen by the caller. */
export type ReadContext = number | string

/** A refused request, with the reason. */
interface Refused<Error> {
  readonly accepted: false
  readonly error: Error
  /** The leader to ask instead, as far as this member knows. */
  readonly leader: MemberId | typeof none
}

/** The result of a proposal. An accepted one is committed once an entry with this index and this term is committed. */
export type ProposeResult =
  | {
      readonly accepted: true
      readonly index: Index
      readonly term: Term
      readonly outputs: ReadonlyArray<RaftOutput>
    }
  | Refused<ProposeError>

/** Reasons to refuse a proposal. */
export type ProposeError =
  | "not leader"
  | "leadership is being transferred"
  | "entry too large"
  | "too many uncommitted entries"
  | "too many uncommitted bytes"
  | "stopped"

/** Result of a membership change. It is complete once its entry is committed; a joint one needs a second entry, which follows by itself. */
export type ChangeResult = Extract<ProposeResult, { accepted: true }> | Refused<ChangeError>

/** Reasons to refuse a membership change. */
export type ChangeError =
  | ProposeError
  | "another change is under way"
  | "nothing of this term is committed yet"
  | "the id was removed and is not used again"
  | "not a member"
  | "already a member"
  | "not caught up"
  | "no voter would be left"

/** Result of a read request. If accepted, the output `read` or `read-lost` follows. */
export type ReadResult =
  | { readonly accepted: true; readonly outputs: ReadonlyArray<RaftOutput> }
  | Refused<"no leader" | "too many waiting" | "stopped">

/** Result of a transfer request. If the transfer fails later, the leader stays in office. */
export type TransferResult =
  | { readonly accepted: true; readonly to: MemberId; readonly outputs: ReadonlyArray<RaftOutput> }
  | Refused<"not leader" | "leadership is being transferred" | "no other voter" | "stopped">
