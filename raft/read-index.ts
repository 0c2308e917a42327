import type { ReadContext } from "./io.ts"
import type { Log } from "./log/log.ts"
import type { Metrics } from "./metrics.ts"
import type { Outbox } from "./outbox.ts"
import type { Progress } from "./progress.ts"
import type { Configuration } from "./quorum/configuration.ts"
import type { Timing } from "./settings.ts"
import { type Index, type MemberId, none, type Term } from "./types.ts"

/** The part of State that reads need. */
interface ReadState {
  readonly timing: Timing
  readonly log: Log
  readonly outbox: Outbox
  readonly metrics: Metrics
  readonly configuration: Configuration
  readonly progress: ReadonlyMap<MemberId, Progress>
  readonly term: Term
  readonly leader: MemberId | typeof none
  readonly now: number
  readonly round: number
  readonly termStart: Index
}

/** Who requested a read: a caller of this member, or another member that forwards its reads or is recovering. */
type ReadRequester =
  | { readonly context: ReadContext }
  | { readonly member: MemberId; readonly request: number; readonly reply: "read-index-reply" | "recover-reply" }

interface Waiting {
  readonly requester: ReadRequester
  readonly index: Index
  /** On a leader, the heartbeat round that must be confirmed. On a follower, the request that must be answered. */
  readonly round: number
}

/**
 * Linearizable reads without a log entry, by ReadIndex (dissertation, §6.4). The leader takes its commit index as the read index, confirms its
 * leadership with a later heartbeat round, and answers once that index is applied. Reads during a round share the next one. A follower
 * requests the read index from its leader.
 */
export class ReadIndexQueue {
  /** The reads that are not confirmed yet, in the order of their rounds. */
  #waiting: Waiting[] = []
  /** The confirmed reads. Each is answered once its `index` is applied. */
  #confirmed: { readonly context: ReadContext; readonly index: Index }[] = []
  #request: number
  #requestedAt = 0
  /** Term of the last request to the leader. */
  #requestedInTerm: Term = 0
  /**
   * `first` is the first request number. It differs after each restart, so that late replies to earlier requests are
   * recognized.
   */
  constructor(first: number) {
    this.#request = first
  }

  get waiting(): number {
    return this.#waiting.length + this.#confirmed.length
  }

  /** Leader: adds a read that must see the entries up to `atLeast` too. Returns whether a heartbeat round must start for it. */
  addRead(state: ReadState, requester: ReadRequester, atLeast: Index = 0): boolean {
    // Until an entry of its own term is committed, a leader does not know the true commit index, so wait for that
    // entry.
    const index = Math.max(state.log.commit, state.termStart, atLeast)
    this.#waiting.push({ requester, index, round: state.round + 1 })
    this.confirm(state)
    return this.needsRound(state)
  }

  /** Follower: adds a read and requests its read index from the leader. */
  forwardRead(state: ReadState, context: ReadContext): void {
    const outstanding = this.#waiting[0]?.round
    const idle = outstanding === undefined
    if (idle || outstanding === this.#request) this.#request++
    this.#waiting.push({ requester: { context }, index: 0, round: this.#request })
    if (idle) this.#requestIndex(state, this.#request)
  }

  /** Follower: repeats a request whose reply may be lost. */
  retryForwarded(state: ReadState): void {
    const outstanding = this.#waiting[0]
    const late = state.now - this.#requestedAt >= state.timing.heartbeat_ms
    // Reads from an earlier term are not retried, because this step ends them as lost.
    const ours = this.#requestedInTerm === state.term
    if (outstanding !== undefined && ours && late) this.#requestIndex(state, outstanding.round)
  }

  /** Follower: handles the reply to a request, which also answers all earlier requests. */
  handleReply(state: ReadState, request: number, index: Index): void {
    // A higher number than any sent so far is a late reply to a request from before a restart.
    if (request > this.#request) return
    while (this.#waiting[0] !== undefined && this.#waiting[0].round <= request) {
      const { requester } = this.#waiting[0]
      this.#waiting.shift()
      this.#answer(state, requester, index)
    }
    if (this.#waiting[0] !== undefined) this.#requestIndex(state, this.#waiting[0].round)
  }

  /** Leader: confirms the reads whose round a quorum has answered. */
  confirm(state: ReadState): void {
    if (this.#waiting.length === 0) return
    const confirmed = state.configuration.quorumValue(state.progress, roundOf)
    let done = 0
    for (const { requester, index, round } of this.#waiting) {
      if (round > confirmed) break
      this.#answer(state, requester, index)
      done++
    }
    if (done > 0) this.#waiting.splice(0, done)
  }

  /** Whether reads wait for a round that has not started. */
  needsRound(state: ReadState): boolean {
    const first = this.#waiting[0]
    return first !== undefined && first.round > state.round
  }

  /** At the end of each step: outputs the reads whose index is applied. */
  flush(state: ReadState): void {
    if (this.#confirmed.length === 0) return
    const { delivered } = state.log
    const contexts: ReadContext[] = []
    let highest = 0
    this.#confirmed = this.#confirmed.filter(({ context, index }) => {
      if (index > delivered) return true
      contexts.push(context)
      highest = Math.max(highest, index)
      return false
    })
    if (contexts.length > 0) state.outbox.output({ type: "read", index: highest, contexts })
  }

  /** Reports the unconfirmed reads as lost, after the leader has changed. */
  abandon(state: ReadState): void {
    const contexts: ReadContext[] = []
    for (const { requester } of this.#waiting) if ("context" in requester) contexts.push(requester.context)
    this.#waiting = []
    state.metrics.readsLost += contexts.length
    if (contexts.length > 0) state.outbox.output({ type: "read-lost", contexts })
  }

  #answer(state: ReadState, requester: ReadRequester, index: Index): void {
    if ("context" in requester) this.#confirmed.push({ context: requester.context, index })
    else {
      const { member, request, reply } = requester
      state.outbox.send(member, { type: reply, term: state.term, request, index })
    }
  }

  #requestIndex({ leader, outbox, term, now }: ReadState, request: number): void {
    this.#requestedAt = now
    this.#requestedInTerm = term
    if (leader !== none) outbox.send(leader, { type: "read-index", term, request })
  }
}

const roundOf = ({ round }: Progress): number => round
