import type { Entry, Index, Term } from "./types.ts"

/** Outcome of one accepted proposal. */
export interface ProposalResult<Context> {
  readonly context: Context
  readonly index: Index
  readonly term: Term
  /**
   * Whether the proposal was committed.
   * - lost: it will never be committed.
   * - unknown: a snapshot replaced the entries at its index, or the member stopped. Only the application's state can
   *   tell.
   */
  readonly outcome: "committed" | "lost" | "unknown"
}

interface Proposal {
  readonly index: Index
  readonly term: Term
}

/**
 * The term of the committed entries from index `from` on. With `hidden`, their exact terms are unknown, as in a
 * snapshot, and `term` is only an upper bound.
 */
interface TermRange {
  readonly from: Index
  readonly term: Term
  readonly hidden: boolean
}

/** How many terms are remembered, to decide proposals that are added late. */
const termRanges_max = 100

/**
 * Accepted proposals that are not decided yet, each with a context for its caller. When a leader steps down, the next leader may still commit its
 * entries. They are lost once an entry of a later term is committed at their index or before.
 *
 * @example
 * const proposals = new Proposals<(outcome: string) => void>()
 * const proposed = raft.propose(Date.now(), command)
 * if (proposed.accepted) proposals.add(proposed, (outcome) => console.log(outcome))
 * // on the output "committed"; "restore" and the end of the process are alike
 * for (const { context, outcome } of proposals.committed(output.entries)) context(outcome)
 */
export class Proposals<Context> {
  /**
   * The proposals in the order in which they were added. Their terms never fall, nor do their indexes within a term, so
   * they are decided in this order. The first `#settled` are decided, and only wait to be dropped.
   */
  #open: (Proposal & { readonly context: Context })[] = []
  #settled = 0
  /** The terms of the committed entries, oldest first. Never empty. */
  #committed: TermRange[] = [{ from: 0, term: Number.POSITIVE_INFINITY, hidden: true }]
  #last: Proposal = { index: 0, term: 0 }

  get size(): number {
    return this.#open.length - this.#settled
  }

  /** Adds a proposal. Returns its result if it is decided already, as in a group of one. */
  add({ index, term }: Proposal, context: Context): ProposalResult<Context> | undefined {
    const outcome = this.#outcomeOf({ index, term })
    if (outcome !== undefined) return { index, term, context, outcome }
    this.#open.push({ index, term, context })
    return undefined
  }

  /** Results that these newly committed entries decide, in the order of the proposals. */
  committed(entries: ReadonlyArray<Entry>): ReadonlyArray<ProposalResult<Context>> {
    const last = entries[entries.length - 1]
    if (last === undefined) return []
    // Terms never fall along a log, so if the last entry has the latest known term, all of them do.
    if (!this.#isLatestTerm(last)) for (const entry of entries) if (!this.#isLatestTerm(entry)) this.#beginTerm(entry)
    this.#last = last
    return this.#settle()
  }

  /** Results that a restored snapshot decides. */
  restored({ index, term }: Proposal): ReadonlyArray<ProposalResult<Context>> {
    this.#committed = [{ from: 0, term, hidden: true }]
    this.#last = { index, term }
    return this.#settle()
  }

  /** Results when the member stops: unknown for all that are left. */
  stopped(): ReadonlyArray<ProposalResult<Context>> {
    const open = this.#open.slice(this.#settled)
    this.#open = []
    this.#settled = 0
    return open.map((proposal) => ({ ...proposal, outcome: "unknown" }))
  }

  #isLatestTerm({ term }: Proposal): boolean {
    const latest = this.#committed[this.#committed.length - 1]
    return latest !== undefined && !latest.hidden && latest.term === term
  }

  #beginTerm({ index, term }: Proposal): void {
    this.#committed.push({ from: index, term, hidden: false })
    const [, second] = this.#committed
    if (this.#committed.length <= termRanges_max || second === undefined) return
    this.#committed.splice(0, 2, { from: 0, term: second.term, hidden: true })
  }

  #outcomeOf({ index, term }: Proposal): ProposalResult<Context>["outcome"] | undefined {
    if (index > this.#last.index) return term < this.#last.term ? "lost" : undefined
    const range = this.#committed.findLast(({ from }) => from <= index)
    if (range === undefined || range.hidden) return term > (range?.term ?? 0) ? "lost" : "unknown"
    return range.term === term ? "committed" : "lost"
  }

  #settle(): ReadonlyArray<ProposalResult<Context>> {
    const settled: ProposalResult<Context>[] = []
    for (;;) {
      const proposal = this.#open[this.#settled]
      const outcome = proposal && this.#outcomeOf(proposal)
      if (proposal === undefined || outcome === undefined) break
      settled.push({ ...proposal, outcome })
      this.#settled++
    }
    // Drop decided proposals in batches, because each removal moves all that are left.
    if (this.#settled * 2 >= this.#open.length) {
      this.#open.splice(0, this.#settled)
      this.#settled = 0
    }
    return settled
  }
}
