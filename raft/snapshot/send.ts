import { checksum as checksumOf } from "../codec/checksum.ts"
import { InvariantViolation } from "../invariant.ts"
import type { SnapshotRefused, SnapshotReply } from "../message.ts"
import type { Progress } from "../progress.ts"
import type { State } from "../state.ts"
import { statusOf } from "../status.ts"
import type { MemberId } from "../types.ts"
import type { OutgoingSnapshot } from "./outgoing.ts"

/** Begins to send a snapshot to a follower that needs compacted entries. */
export function sendSnapshot(state: State, to: MemberId, progress: Progress): void {
  const { snapshot } = state.log
  if (snapshot === undefined) throw new InvariantViolation("there is no snapshot to send", statusOf(state))
  state.metrics.snapshotsSent++
  sendChunks(state, to, progress.becomeSnapshot(snapshot))
}

export function handleSnapshotReply(state: State, from: MemberId, reply: SnapshotReply): void {
  const progress = state.progress.get(from)
  if (progress === undefined) return
  progress.hear(state.now)
  const { sending } = progress
  if (sending !== undefined) progress.refusesSnapshot = false
  if (sending?.snapshot.index === reply.index && sending.answered(state.now, reply.offset))
    sendChunks(state, from, sending)
}

/**
 * Records that the follower refuses the snapshot as too large. resendChunks() tries again later, with the latest one.
 */
export function handleSnapshotRefused(state: State, from: MemberId, refused: SnapshotRefused): void {
  const progress = state.progress.get(from)
  if (progress === undefined) return
  progress.hear(state.now)
  if (progress.sending?.snapshot.index !== refused.index) return
  progress.refusesSnapshot = true
  state.metrics.snapshotsRefused++
}

/** Sends chunks again if the follower is active but has not answered them. */
export function resendChunks(state: State, to: MemberId, progress: Progress, sending: OutgoingSnapshot): void {
  if (progress.refusesSnapshot) {
    if (state.now - sending.sentAt >= 10 * state.timing.election_ms_max) sendSnapshot(state, to, progress)
  } else if (sending.goBack(state.now, state.timing)) sendChunks(state, to, sending)
}

/** Sends as many chunks as may be in flight. */
function sendChunks(state: State, to: MemberId, sending: OutgoingSnapshot): void {
  const { index, term, configuration, checksum, data: whole } = sending.snapshot
  for (const offset of sending.take(state.now, state.limits)) {
    const data = whole.subarray(offset, offset + state.limits.snapshotChunk_bytes)
    state.metrics.chunksSent++
    state.outbox.send(to, {
      type: "snapshot",
      term: state.term,
      snapshot: { index, term, configuration, checksum },
      size: whole.length,
      offset,
      data,
      checksum: checksumOf(data),
    })
  }
}
