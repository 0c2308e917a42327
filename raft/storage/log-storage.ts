import { InvariantViolation } from "../invariant.ts"
import type { Entry, HardState, Index, Save, Snapshot } from "../types.ts"

/** What a member needs after a restart (figure 2, "persistent state"). */
export interface PersistentState {
  readonly hardState: HardState
  /** The latest snapshot, if one was ever saved. */
  readonly snapshot?: Snapshot | undefined
  /**
   * The log's entries, without gaps. The first one follows the snapshot, or is one of the earlier entries that are kept
   * for slow followers.
   */
  readonly entries: ReadonlyArray<Entry>
}

/** Storage of a member's persistent state. Implementations: MemoryLogStorage, and SqliteLogStorage in `@drydock/raft/sqlite`. */
export interface LogStorage {
  /** Loads the durable state. A new storage returns initialHardState and no entries. */
  load(): PersistentState
  /**
   * Makes one save durable, all or nothing. Throws InvariantViolation, and changes nothing, if checkSave() does. After any other error, neither this
   * save nor a later one may become durable until the member saves again.
   */
  save(save: Save): void
}

/** Indexes of the entries and the snapshot in a storage. Without entries, `lastIndex` is `firstIndex` - 1. */
export interface Extent {
  readonly firstIndex: Index
  readonly lastIndex: Index
  /** The last index in the snapshot, or 0 if there is none. */
  readonly snapshotIndex: Index
}

/**
 * Checks that a save leaves no gap in the log or between log and snapshot. Returns the extent after it; throws InvariantViolation otherwise. Every
 * LogStorage must call it first.
 */
export function checkSave(before: Extent, save: Save): Extent {
  const refuse = (message: string): never => {
    const { compactTo, truncateFrom, entries, snapshot } = save
    const found = entries.map(({ index }) => index)
    throw new InvariantViolation(message, { before, snapshot: snapshot?.index, compactTo, truncateFrom, found })
  }
  if (save.snapshot !== undefined && save.snapshot.index <= before.snapshotIndex)
    refuse("a save brings an old snapshot")
  const snapshotIndex = save.snapshot?.index ?? before.snapshotIndex
  let { firstIndex, lastIndex } = before
  const { compactTo, truncateFrom } = save
  if (compactTo !== undefined) {
    if (compactTo > snapshotIndex) refuse("a save drops entries that no snapshot holds")
    firstIndex = Math.max(firstIndex, compactTo + 1)
    lastIndex = Math.max(lastIndex, compactTo)
  }
  if (truncateFrom !== undefined) {
    if (truncateFrom < firstIndex || truncateFrom > lastIndex) refuse("a save cuts where there is no log")
    lastIndex = truncateFrom - 1
  }
  for (const { index } of save.entries) {
    if (index !== ++lastIndex) refuse("a save leaves a hole in the log")
  }
  if (lastIndex < snapshotIndex) refuse("a save leaves a hole between the snapshot and the log")
  return { firstIndex, lastIndex, snapshotIndex }
}
