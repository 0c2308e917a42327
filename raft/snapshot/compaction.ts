import { checksum as checksumOf } from "../codec/checksum.ts"
import { InvariantViolation } from "../invariant.ts"
import type { State } from "../state.ts"
import { statusOf } from "../status.ts"
import type { Index } from "../types.ts"

/** Replaces the entries up to `index` by a snapshot of the application's state (§7). */
export function takeSnapshot(state: State, index: Index, data: Uint8Array): void {
  const { log, limits, metrics } = state
  // This snapshot is obsolete if a later one, such as the leader's, was installed meanwhile.
  if (index <= log.snapshotIndex) return
  const term = log.term(index)
  if (term === undefined || index > log.delivered)
    throw new InvariantViolation("a snapshot of what was never handed out", { index, ...statusOf(state) })
  const configuration = log.configurations.at(index).data()
  const snapshot = { index, term, configuration, checksum: checksumOf(data), data }
  // Entries help a slow follower as long as they are cheaper to send than the snapshot.
  const bytes_max = Math.max(limits.snapshotInterval_bytes, data.length)
  const tail = log.tailBefore(index, limits.tail_entries, bytes_max)
  log.compact(snapshot, neededAfter(state, index, tail, bytes_max))
  metrics.snapshotsTaken++
}

/**
 * The index after which a compaction keeps entries: `tail`, or an earlier one for a follower that is receiving a
 * snapshot. That follower needs the entries afterwards, or it would get snapshots for ever while writes continue. No
 * more than `bytes_max` is kept: a link that can keep up with the writes sends a snapshot before that much is written.
 */
function neededAfter({ progress, now, timing, log }: State, index: Index, tail: Index, bytes_max: number): Index {
  let lowest = tail
  for (const follower of progress.values()) {
    if (!follower.catchesUp || now - follower.heardAt > timing.election_ms_max) continue
    const needed = Math.max(follower.match, follower.sending?.snapshot.index ?? 0)
    if (needed >= tail) follower.catchesUp = follower.sending !== undefined
    else if (needed < lowest && needed >= log.offset && log.memoryOf(needed, index) <= bytes_max) lowest = needed
  }
  return lowest
}

/** Outputs `snapshot-due` when enough was applied since the last snapshot or the last such output. */
export function announceSnapshot(state: State): void {
  const { log, limits, outbox } = state
  const entries = log.delivered - Math.max(log.snapshotIndex, state.snapshotDueAt)
  // The log may always grow as large as the state, because a snapshot would be no cheaper until then.
  const bytes_max = Math.max(limits.snapshotInterval_bytes, log.snapshot?.data.length ?? 0)
  if (entries < limits.snapshotInterval_entries && (log.uncompactedBytes < bytes_max || entries <= 0)) return
  state.snapshotDueAt = log.delivered
  log.resetUncompactedBytes()
  outbox.output({ type: "snapshot-due", index: log.delivered })
}
