import { checksum as checksumOf } from "../codec/checksum.ts"
import type { SnapshotChunk } from "../message.ts"
import { accept } from "../replication.ts"
import type { State } from "../state.ts"
import type { MemberId } from "../types.ts"
import { IncomingSnapshot } from "./incoming.ts"

export function handleSnapshotChunk(state: State, from: MemberId, chunk: SnapshotChunk): void {
  const { log, limits, metrics } = state
  const { index, term } = chunk.snapshot
  if (index > log.commit && log.matches(index, term)) log.commitTo(index)
  if (index <= log.commit) {
    state.incomingSnapshot = undefined
    accept(state, from, log.commit)
    return
  }
  if (chunk.size > limits.snapshot_bytes_max) {
    metrics.snapshotsRefused++
    state.outbox.send(from, { type: "snapshot-refused", term: state.term, index })
    return
  }
  if (!state.incomingSnapshot?.matches(chunk)) state.incomingSnapshot = new IncomingSnapshot(chunk.snapshot, chunk.size)
  const { incomingSnapshot } = state
  if (!incomingSnapshot.addChunk(chunk)) metrics.chunksDamaged++
  if (incomingSnapshot.complete && !install(state, from, incomingSnapshot)) {
    metrics.chunksDamaged++
    incomingSnapshot.received = 0
  }
  if (state.incomingSnapshot !== undefined) {
    state.outbox.send(from, { type: "snapshot-reply", term: state.term, index, offset: incomingSnapshot.received })
  }
}

/** Installs a complete snapshot. Returns false if its checksum is wrong. */
function install(state: State, from: MemberId, { metadata, data }: IncomingSnapshot): boolean {
  if (checksumOf(data) !== metadata.checksum) return false
  state.incomingSnapshot = undefined
  state.log.install({ ...metadata, data })
  state.configuration = state.log.configurations.latest
  state.metrics.snapshotsInstalled++
  accept(state, from, metadata.index)
  return true
}
