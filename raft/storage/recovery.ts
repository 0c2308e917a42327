import { ConfigurationLog } from "../confchange/configuration-log.ts"
import { Configuration, encodeConfiguration } from "../quorum/configuration.ts"
import { type Index, type MemberId, none, type Save } from "../types.ts"
import type { PersistentState } from "./log-storage.ts"

/** Result of recoverAlone(). */
export interface Recovery {
  /** The save to write to the survivor's storage before it starts. */
  readonly save: Save
  /** The other members, which are removed and must never start again. */
  readonly removed: ReadonlyArray<MemberId>
  /** The last index that is known to have been committed. */
  readonly certain: Index
  /** The survivor's last index. All entries up to it become committed, whether they were before or not. */
  readonly kept: Index
  /** Writes that may be lost, in words for the user. */
  readonly mayBeLost: ReadonlyArray<string>
}

/**
 * Makes a group of one member from its persistent state, when a quorum is lost for good. Entries that were committed without this member are lost:
 * of the survivors with the highest last term, choose the one with the highest `kept`. `voters`: as in RaftOptions.
 *
 * @example
 * const { save, mayBeLost } = recoverAlone(1, storage.load(), [1, 2, 3])
 * storage.save(save)
 */
export function recoverAlone(id: MemberId, stored: PersistentState, voters: ReadonlyArray<MemberId>): Recovery {
  const { hardState, snapshot, entries } = stored
  const history = new ConfigurationLog(snapshot?.index ?? 0, new Configuration(snapshot?.configuration ?? { voters }))
  const from = snapshot?.index ?? 0
  for (const entry of entries) if (entry.kind === "configuration" && entry.index > from) history.add(entry)
  const before = history.latest
  const others = before.members.filter((member) => member !== id)
  const kept = entries.at(-1)?.index ?? from
  const term = hardState.term + 1
  const alone = new Configuration({ voters: [id], removed: [...before.removed.filter((r) => r !== id), ...others] })
  const data = encodeConfiguration(alone)
  const certain = Math.max(hardState.commit, from)
  return {
    save: {
      hardState: { term, vote: none, commit: hardState.commit },
      entries: [{ index: kept + 1, term, kind: "configuration", data }],
    },
    removed: others,
    certain,
    kept,
    mayBeLost: losses(others, certain, kept),
  }
}

function losses(others: ReadonlyArray<MemberId>, certain: Index, kept: Index): ReadonlyArray<string> {
  if (others.length === 0) return []
  const lost = [`writes that were acknowledged after entry ${kept} by a quorum without this member`]
  if (kept > certain) {
    lost.push(
      `writes that were acknowledged in place of the entries ${certain + 1} to ${kept}, if this member's copies of these were never committed`,
    )
  }
  return lost
}
