import {
  type Entry,
  type HardState,
  type Index,
  type MemberId,
  MemoryLogStorage,
  type PersistentState,
  type RaftOutput,
  type RaftStatus,
  type ReadContext,
  type Save,
  type Snapshot,
} from "../../raft/index.ts"
import type { AppliedState } from "./state-machine.ts"

export interface LogView {
  readonly firstIndex: Index
  readonly lastIndex: Index
  readonly snapshot: Snapshot | undefined
  entry(index: Index): Entry | undefined
}

/** A checker's view of one member. */
export interface MemberView {
  readonly id: MemberId
  readonly up: boolean
  /** The log in memory, reconstructed from the saves. */
  readonly log: LogView
  /** What would remain after a crash. */
  readonly disk: LogView & { readonly hardState: HardState }
  /** The application's state before this event; undefined if the member is down. */
  readonly state: AppliedState | undefined
  /**
   * The member's clock, and for how long it must ignore candidates after it has heard a leader. Undefined if it need
   * not, or if that is unknown.
   */
  readonly lease?: { readonly now: number; readonly length_ms: number } | undefined
}

/** An event of the simulated group, seen before its outputs are executed. */
export type Observation =
  | { readonly type: "started"; readonly member: MemberView; readonly status: RaftStatus }
  | { readonly type: "crashed"; readonly member: MemberView }
  /** A client is about to request a read. */
  | { readonly type: "asked"; readonly member: MemberView; readonly context: ReadContext }
  | {
      readonly type: "stepped"
      readonly member: MemberView
      readonly status: RaftStatus
      readonly outputs: ReadonlyArray<RaftOutput>
    }

/** A property that must hold after every event of one run. */
export interface Checker {
  readonly name: string
  /** Returns a description of the violation, if any. */
  observe(event: Observation, members: ReadonlyArray<MemberView>): string | undefined
}

/** A violated safety property. */
export class SafetyViolation extends Error {
  override readonly name = "SafetyViolation"
  readonly checker: string
  readonly at: number
  constructor(checker: string, at: number, what: string) {
    super(`${checker}, at ${at} ms: ${what}`)
    this.checker = checker
    this.at = at
  }
}

/** The save that writes this state to an empty storage. */
export function saveOf({ hardState, snapshot, entries }: PersistentState): Save {
  const compactTo = snapshot && (entries[0]?.index ?? snapshot.index + 1) - 1
  return { hardState, snapshot, compactTo, entries }
}

/** A process's log in memory, reconstructed from its saves. After a failed save, parts of it are saved again. */
export class MemoryView extends MemoryLogStorage {
  override save(save: Save): void {
    const first = save.entries[0]?.index
    const repeated = save.snapshot !== undefined && save.snapshot.index <= (this.snapshot?.index ?? 0)
    const snapshot = repeated ? undefined : save.snapshot
    const from = save.truncateFrom ?? first
    // The log is truncated only after what the save compacts, and within the log.
    const cuts = from !== undefined && from <= this.lastIndex && from > (save.compactTo ?? 0)
    super.save({ ...save, snapshot, truncateFrom: cuts ? from : undefined })
  }
}
