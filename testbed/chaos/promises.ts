/** What a Raft member has read from its disk at a start. `vote` is 0 for none. */
export interface Restored {
  readonly term: number
  readonly vote: number
  readonly lastIndex: number
}

/**
 * What one Raft member has told the others, and must know after any crash. A broken promise harms a client only in
 * rare schedules, but shows here at the next start. Each method returns its finding, if it has one.
 */
export class Promises {
  #vote: { readonly term: number; readonly candidate: string } | undefined
  #acknowledged: { readonly term: number; readonly index: number } | undefined

  voted(term: number, candidate: string): string | undefined {
    const before = this.#vote
    this.#vote = { term, candidate }
    return before?.term === term && before.candidate !== candidate ? `voted twice in term ${term}` : undefined
  }

  acknowledged(term: number, index: number): void {
    this.#acknowledged = { term, index }
  }

  /** A later term ends both promises: its leader may have replaced the entries. */
  restarted({ term, vote, lastIndex }: Restored): string | undefined {
    const [voted, entry] = [this.#vote, this.#acknowledged]
    if (voted && (term < voted.term || (term === voted.term && vote === 0)))
      return `voted in term ${voted.term}, and restarted in term ${term} without that vote`
    if (entry && (term < entry.term || (term === entry.term && lastIndex < entry.index)))
      return `acknowledged entry ${entry.index} in term ${entry.term}, and restarted in term ${term} with ${lastIndex}`
    return undefined
  }
}
