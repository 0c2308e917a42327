import type { ChangeResult, ForwardedProposal, ForwardResult, ProposeResult, ReadResult, TransferResult } from "./io.ts"
import type { ProposalResult } from "./proposals.ts"
import { Configuration } from "./quorum/configuration.ts"
import { Raft } from "./raft.ts"
import { checkSave, type PersistentState } from "./storage/log-storage.ts"

/* Deprecated names from earlier releases. Each is an alias of the current name. */

/** @deprecated Use ChangeResult. */
export type Changed = ChangeResult
/** @deprecated Use ProposeResult. */
export type Proposed = ProposeResult
/** @deprecated Use ReadResult. */
export type Read = ReadResult
/** @deprecated Use TransferResult. */
export type Transferred = TransferResult
/** @deprecated Use ForwardResult. */
export type Forward = ForwardResult
/** @deprecated Use ForwardedProposal. */
export type Forwarded = ForwardedProposal
/** @deprecated Use ProposalResult. */
export type Settled<Context> = ProposalResult<Context>
/** @deprecated Use PersistentState. */
export type Stored = PersistentState

/** @deprecated Use checkSave. */
export const checkFollows: typeof checkSave = checkSave

declare module "./raft.ts" {
  interface Raft {
    /** @deprecated Use setCompaction. */
    compactAfter: Raft["setCompaction"]
    /** @deprecated Use lastEntries. */
    tail: Raft["lastEntries"]
  }
}

Raft.prototype.compactAfter = Raft.prototype.setCompaction
Raft.prototype.tail = Raft.prototype.lastEntries

declare module "./quorum/configuration.ts" {
  interface Configuration {
    /** @deprecated Use committedIndex. */
    committed: Configuration["committedIndex"]
    /** @deprecated Use quorumValue. */
    reached: Configuration["quorumValue"]
    /** @deprecated Use tallyVotes. */
    election: Configuration["tallyVotes"]
  }
}

Configuration.prototype.committed = Configuration.prototype.committedIndex
Configuration.prototype.reached = Configuration.prototype.quorumValue
Configuration.prototype.election = Configuration.prototype.tallyVotes
