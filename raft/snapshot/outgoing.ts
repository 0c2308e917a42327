import type { Limits, Timing } from "../settings.ts"
import type { Snapshot } from "../types.ts"

/** A chunk on its way: where it ends, and when it was sent. */
interface ChunkInFlight {
  readonly end: number
  readonly sentAt: number
}

/**
 * A snapshot that is being sent to a follower, which accepts chunks only in order. The first chunk is sent alone, to
 * see whether the follower wants it. Then as many are in flight as the limits allow. If no reply shows progress for
 * about two round trips, everything after the last reply's offset is sent again.
 */
export class OutgoingSnapshot {
  readonly snapshot: Snapshot
  /** Bytes that the follower has. */
  offset = 0
  /** When the last chunk was sent. */
  sentAt = 0
  /** The offset in the last reply. It is lower than `offset` if the follower started again, or if the reply is late. */
  #answered = 0
  /** The next byte to send. */
  #next = 0
  #inFlight: ChunkInFlight[] = []
  /** Whether the follower is accepting chunks, so that several may be in flight. */
  #isWanted = false
  /** When a reply last showed progress, or sending last started again. */
  #newsAt = 0
  /** How long to wait for progress before sending again. */
  #timeout_ms = 0

  constructor(snapshot: Snapshot) {
    this.snapshot = snapshot
  }

  /** Marks the chunks to send now as in flight, and returns their offsets. */
  take(now: number, limits: Pick<Limits, "snapshotChunk_bytes" | "snapshotInflight_max">): ReadonlyArray<number> {
    const size = this.snapshot.data.length
    const inFlight_max = this.#isWanted ? limits.snapshotInflight_max : 1
    const begins: number[] = []
    while (this.#inFlight.length < inFlight_max && (this.#next < size || (size === 0 && begins.length === 0))) {
      begins.push(this.#next)
      this.#next = Math.min(size, this.#next + limits.snapshotChunk_bytes)
      this.#inFlight.push({ end: this.#next, sentAt: now })
      if (this.#inFlight.length === 1) this.#newsAt = now
      this.sentAt = now
    }
    return begins
  }

  /** Records that the follower has the first `offset` bytes. Returns whether that is more than before. */
  answered(now: number, offset: number): boolean {
    this.#answered = Math.min(offset, this.snapshot.data.length)
    if (this.#answered <= this.offset) return false
    this.offset = this.#answered
    this.#next = Math.max(this.#next, this.offset)
    this.#isWanted = true
    this.#newsAt = now
    const arrived = this.#inFlight.findLast(({ end }) => end <= offset)
    if (arrived !== undefined) this.#timeout_ms = 2 * (now - arrived.sentAt)
    this.#inFlight = this.#inFlight.filter(({ end }) => end > offset)
    return true
  }

  /**
   * Rewinds to the offset of the follower's last reply, if there was no progress for too long. Returns whether it did.
   */
  goBack(now: number, { heartbeat_ms, election_ms_max }: Pick<Timing, "heartbeat_ms" | "election_ms_max">): boolean {
    const timeout_ms = Math.max(this.#timeout_ms, heartbeat_ms)
    if (now - this.#newsAt < timeout_ms) return false
    // Wait longer next time: the link may be slower than estimated, or the follower may be busy.
    this.#timeout_ms = Math.max(timeout_ms, Math.min(2 * timeout_ms, election_ms_max))
    this.offset = this.#answered
    this.#next = this.#answered
    this.#inFlight = []
    this.#isWanted = false
    this.#newsAt = now
    return true
  }
}
