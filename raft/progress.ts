import { OutgoingSnapshot } from "./snapshot/outgoing.ts"
import type { Index, Snapshot } from "./types.ts"

/** Append messages in flight to one follower: a ring of the indexes of their last entries. */
export class Inflights {
  readonly #lastIndexes: Index[] = []
  readonly #max: number
  #start = 0
  #count = 0

  constructor(max: number) {
    this.#max = max
  }

  get count(): number {
    return this.#count
  }

  get full(): boolean {
    return this.#count >= this.#max
  }

  add(lastIndex: Index): void {
    this.#lastIndexes[(this.#start + this.#count) % this.#max] = lastIndex
    this.#count++
  }

  /** Frees the messages that end at `index` or before, which the follower has acknowledged. */
  freeUpTo(index: Index): void {
    while (this.#count > 0 && (this.#lastIndexes[this.#start] ?? 0) <= index) {
      this.#start = (this.#start + 1) % this.#max
      this.#count--
    }
  }

  clear(): void {
    this.#start = 0
    this.#count = 0
  }
}

/**
 * How the leader replicates to a follower.
 * - probe: it does not know up to where the logs match, and sends one append at a time.
 * - replicate: it knows, and pipelines appends as far as the window allows.
 * - snapshot: the follower needs compacted entries, and receives a snapshot.
 */
export type ProgressState = "probe" | "replicate" | "snapshot"

/** A leader's view of one follower, in one term. Invariant: 0 <= match < next. */
export class Progress {
  state: ProgressState = "probe"
  /** Last index up to which the follower's durable log equals the leader's. Only grows. */
  match: Index = 0
  /** The next entry to send. */
  next: Index
  /**
   * The highest commit index that was sent to the follower. If that message was lost, the next heartbeat repeats it.
   */
  sentCommit: Index = 0
  /** Whether an append is in flight, in the state `probe`. */
  probing = false
  /** The time of the follower's last reply. Before the first one, it is when the leader began to track the follower. */
  heardAt: number
  /** Whether the follower has ever answered this leader. */
  heard = false
  /** The last heartbeat round that the follower answered. */
  round = 0
  /** When the follower answered that round. */
  roundAt = 0
  /** The snapshot that is being sent, in the state `snapshot`. */
  sending: OutgoingSnapshot | undefined
  /** Whether the follower was sent a snapshot, and has yet to catch up with the log from there. */
  catchesUp = false
  /** Whether the follower refused the last snapshot as too large. */
  refusesSnapshot = false
  readonly inflight: Inflights
  /** The last `match` at which a repeated acknowledgement ended a probe. */
  #repeatedAt = -1

  constructor(next: Index, inflight_max: number, heardAt = 0) {
    this.next = next
    this.heardAt = heardAt
    this.inflight = new Inflights(inflight_max)
    this.sending = undefined
  }

  hear(now: number): void {
    this.heardAt = now
    this.heard = true
  }

  get paused(): boolean {
    return this.state === "replicate" ? this.inflight.full : this.state === "snapshot" || this.probing
  }

  becomeProbe(): void {
    this.state = "probe"
    this.next = this.match + 1
    this.probing = false
    this.sending = undefined
    this.refusesSnapshot = false
    this.inflight.clear()
  }

  becomeReplicate(): void {
    this.becomeProbe()
    this.state = "replicate"
  }

  becomeSnapshot(snapshot: Snapshot): OutgoingSnapshot {
    this.state = "snapshot"
    this.catchesUp = true
    this.probing = false
    this.inflight.clear()
    this.sending = new OutgoingSnapshot(snapshot)
    return this.sending
  }

  /** Records that the follower acknowledged the log up to `index`. Returns whether `match` advanced. */
  maybeUpdate(index: Index): boolean {
    const advanced = index > this.match
    if (advanced) this.match = index
    if (index >= this.next) this.next = index + 1
    this.inflight.freeUpTo(index)
    if (this.state === "probe" && index >= this.next - 1 && index !== this.#repeatedAt) {
      // A repeated acknowledgement ends a probe only once. Otherwise late rejections and acknowledgements could
      // alternate, and each pair would resend the whole window.
      if (!advanced) this.#repeatedAt = index
      this.becomeReplicate()
    }
    return advanced
  }

  /**
   * Records that the follower rejected the append after `index`, and that the logs may match up to `hint`. Returns
   * false if the rejection is outdated.
   */
  maybeDecrement(index: Index, hint: Index): boolean {
    if (this.state === "snapshot") return false
    if (this.state === "replicate") {
      if (index <= this.match) return false
      this.becomeProbe()
      return true
    }
    if (index !== this.next - 1) return false
    this.next = Math.max(Math.min(index, hint + 1), this.match + 1)
    this.probing = false
    return true
  }

  /** Records that an append with this many entries was sent, up to `lastIndex`. */
  sentEntries(lastIndex: Index, entries: number): void {
    if (this.state === "probe") {
      this.probing = true
    } else if (entries > 0) {
      this.next = lastIndex + 1
      this.inflight.add(lastIndex)
    }
  }
}
