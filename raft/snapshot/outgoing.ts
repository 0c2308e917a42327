import type { Limits, Timing } from "../settings.ts"
import type { Snapshot } from "../types.ts"

/** A chunk on its way: where it ends, and when it was sent. */
interface ChunkInFlight {
  readonly end: number
  readonly sentAt: number
}

/**
 * A snapshot that is being sent to a follower, which takes its chunks in order only. The first one goes alone, to see whether it is wanted; then as
 * many are in flight as the limits allow. If no answer brings news for about two round trips, everything from the last answer on is sent again.
 */
export class OutgoingSnapshot {
  readonly snapshot: Snapshot
  /** Bytes that the follower has. */
  offset = 0
  /** Time of the last chunk. */
  sentAt = 0
  /** What the last answer said. Lower than `offset` if the follower began anew, or if the answer is late. */
  #answered = 0
  /** The next byte to send. */
  #next = 0
  #inFlight: ChunkInFlight[] = []
  /** The follower takes what it gets. */
  #isWanted = false
  /** Time of the last answer with news, or of the last repetition. */
  #newsAt = 0
  /** How long to wait for news. */
  #timeout_ms = 0

  constructor(snapshot: Snapshot) {
    this.snapshot = snapshot
  }

  /** The chunks to send now: where each begins. */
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

  /** The follower says that it has the first `offset` bytes. Returns whether that is news. */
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

  /** Without news for too long, goes back to what the follower said last, to send that again. Returns whether it did. */
  goBack(now: number, { heartbeat_ms, election_ms_max }: Pick<Timing, "heartbeat_ms" | "election_ms_max">): boolean {
    const timeout_ms = Math.max(this.#timeout_ms, heartbeat_ms)
    if (now - this.#newsAt < timeout_ms) return false
    // The link may be slower than was thought, or the follower busy with what it has.
    this.#timeout_ms = Math.max(timeout_ms, Math.min(2 * timeout_ms, election_ms_max))
    this.offset = this.#answered
    this.#next = this.#answered
    this.#inFlight = []
    this.#isWanted = false
    this.#newsAt = now
    return true
  }
}
