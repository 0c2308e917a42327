import type { ForwardedProposal } from "./io.ts"
import type { Propose, ProposeReply } from "./message.ts"
import type { Outbox } from "./outbox.ts"
import type { Limits } from "./settings.ts"
import type { Index, MemberId, Term } from "./types.ts"

/** The parts of a member's state that forwarding uses. */
interface Forwarder {
  readonly outbox: Outbox
  readonly limits: Limits
  readonly term: Term
  readonly leader: MemberId
}

/**
 * Proposals that followers pass on to their leader (`Behaviour.forwardProposals`). The leader remembers the result of each request of its term,
 * so that one that arrives twice is appended once. Requests that it leaves unanswered end as "unknown".
 */
export class Forwarding {
  #request: number
  /** Follower: the numbers of the requests that have no reply yet. */
  readonly #open = new Set<number>()
  /** Leader: the index of each request's entry, by member and request. It is 0 if the request was refused. */
  readonly #seen = new Map<MemberId, Map<number, Index>>()

  /**
   * `first` is where request numbers begin. It differs after each start, so that late replies to an earlier process are
   * ignored.
   */
  constructor(first: number) {
    this.#request = first
  }

  get waiting(): number {
    return this.#open.size
  }

  /** Follower: sends a proposal to the leader, and returns the number of the request. */
  send({ outbox, leader, term }: Forwarder, data: Uint8Array): number {
    const request = ++this.#request
    this.#open.add(request)
    outbox.send(leader, { type: "propose", term, request, data })
    return request
  }

  /** Leader: appends a forwarded proposal once, and replies. `append` returns the entry's index, or 0 to refuse it. */
  receive(state: Forwarder, from: MemberId, { request, data }: Propose, append: (data: Uint8Array) => Index): void {
    const seen = this.#seen.get(from) ?? new Map<number, Index>()
    this.#seen.set(from, seen)
    const index = seen.get(request) ?? append(data)
    seen.set(request, index)
    const [oldest] = seen.keys()
    if (seen.size > state.limits.waiting_max * 2 && oldest !== undefined) seen.delete(oldest)
    state.outbox.send(from, { type: "propose-reply", term: state.term, request, index })
  }

  handleReply({ outbox }: Forwarder, { request, index, term }: ProposeReply): void {
    if (!this.#open.delete(request)) return
    const result: ForwardedProposal = index === 0 ? { outcome: "refused" } : { outcome: "appended", index, term }
    outbox.output({ type: "forwarded", request, result })
  }

  /** Ends all open requests as "unknown", after the leader or the term has changed. */
  abandon({ outbox }: Forwarder): void {
    for (const request of this.#open) outbox.output({ type: "forwarded", request, result: { outcome: "unknown" } })
    this.#open.clear()
    this.#seen.clear()
  }
}
