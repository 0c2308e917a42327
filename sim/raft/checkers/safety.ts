import type { Entry, Index, MemberId, RaftStatus, ReadContext, Term } from "../../../raft/index.ts"
import type { Checker, LogView, MemberView, Observation } from "../observation.ts"

/** At most one leader can be elected in a given term (figure 3, Election Safety). */
export class ElectionSafety implements Checker {
  readonly name = "election safety"
  readonly #leaders = new Map<Term, MemberId>()

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped" || event.status.role !== "leader") return undefined
    const { id, term } = event.status
    const first = this.#leaders.get(term)
    if (first === undefined) this.#leaders.set(term, id)
    return first === undefined || first === id ? undefined : `members ${first} and ${id} both lead term ${term}`
  }
}

/** A leader never overwrites or deletes entries of its log; it only appends (figure 3, Leader Append-Only). */
export class LeaderAppendOnly implements Checker {
  readonly name = "leader append-only"
  /** The term of each member that leads at present. */
  readonly #leading = new Map<MemberId, Term>()

  observe(event: Observation): string | undefined {
    const id = event.member.id
    if (event.type === "asked") return undefined
    if (event.type !== "stepped") {
      this.#leading.delete(id)
      return undefined
    }
    const { role, term } = event.status
    const before = this.#leading.get(id)
    if (role !== "leader") {
      this.#leading.delete(id)
      return undefined
    }
    this.#leading.set(id, term)
    if (before !== term) return undefined
    for (const output of event.outputs) {
      if (output.type === "save" && output.truncateFrom !== undefined) {
        return `member ${id}, leading term ${term}, drops its entries from ${output.truncateFrom} on`
      }
    }
    return undefined
  }
}

interface Known {
  readonly entry: Entry
  /** The term of the previous entry. Undefined until a member with that entry was seen. */
  previousTerm: Term | undefined
}

/**
 * If two logs contain an entry with the same index and term, they are identical up to it (figure 3, Log Matching). By
 * induction, it is enough that such entries have the same data and the same previous term.
 */
export class LogMatching implements Checker {
  readonly name = "log matching"
  readonly #known = new Map<Index, Map<Term, Known>>()

  observe(event: Observation): string | undefined {
    if (event.type === "crashed" || event.type === "asked") return undefined
    const { member } = event
    if (event.type === "started") return this.#checkFrom(member, 1)
    for (const output of event.outputs) {
      const first = output.type === "save" ? output.entries[0] : undefined
      const problem = first === undefined ? undefined : this.#checkFrom(member, first.index)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #checkFrom(member: MemberView, from: Index): string | undefined {
    const { log } = member
    for (let index = Math.max(from, log.firstIndex); index <= log.lastIndex; index++) {
      const entry = log.entry(index)
      const previousTerm = termBefore(log, index)
      if (entry !== undefined && !this.#agrees(entry, previousTerm)) {
        return `member ${member.id} has another entry ${index} of term ${entry.term} than a member before it`
      }
    }
    return undefined
  }

  #agrees(entry: Entry, previousTerm: Term | undefined): boolean {
    let terms = this.#known.get(entry.index)
    if (terms === undefined) {
      terms = new Map()
      this.#known.set(entry.index, terms)
    }
    const known = terms.get(entry.term)
    if (known === undefined) {
      terms.set(entry.term, { entry, previousTerm })
      return true
    }
    known.previousTerm ??= previousTerm
    if (previousTerm !== undefined && known.previousTerm !== previousTerm) return false
    return known.entry.kind === entry.kind && sameBytes(known.entry.data, entry.data)
  }
}

function termBefore(log: LogView, index: Index): Term | undefined {
  if (index === 1) return 0
  return log.snapshot?.index === index - 1 ? log.snapshot.term : log.entry(index - 1)?.term
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}

/** An entry committed in a term is in the log of the leader of every later term (figure 3, Leader Completeness). */
export class LeaderCompleteness implements Checker {
  readonly name = "leader completeness"
  /** The index after which entries are checked: that of the first member's snapshot, where a restored log begins. */
  #base: Index | undefined
  /** For each committed entry after `#base`: its term, and the term in which it was committed. */
  readonly #committed: { readonly term: Term; readonly committedIn: Term }[] = []
  readonly #leading = new Map<MemberId, Term>()

  observe(event: Observation): string | undefined {
    if (event.type === "asked") return undefined
    this.#base ??= event.member.log.snapshot?.index ?? 0
    if (event.type !== "stepped") {
      this.#leading.delete(event.member.id)
      return undefined
    }
    const { member, status } = event
    this.#learnCommitted(member, status)
    if (status.role !== "leader" || this.#leading.get(member.id) === status.term) return undefined
    this.#leading.set(member.id, status.term)
    return this.#checkLeader(member, status.term)
  }

  #learnCommitted(member: MemberView, status: RaftStatus): void {
    for (let index = (this.#base ?? 0) + this.#committed.length + 1; index <= status.commit; index++) {
      const entry = member.log.entry(index)
      if (entry === undefined) return
      this.#committed.push({ term: entry.term, committedIn: status.term })
    }
  }

  #checkLeader(member: MemberView, leads: Term): string | undefined {
    const { log } = member
    for (const [i, { term, committedIn }] of this.#committed.entries()) {
      const index: Index = (this.#base ?? 0) + i + 1
      // Entries in a snapshot are checked by StateHash.
      if (index < log.firstIndex && index <= (log.snapshot?.index ?? 0)) continue
      if (committedIn < leads && log.entry(index)?.term !== term) {
        return `member ${member.id} leads term ${leads} without entry ${index} of term ${term}, committed in term ${committedIn}`
      }
    }
    return undefined
  }
}

/**
 * No two members apply different entries at the same index (figure 3, State Machine Safety), and each applies every
 * index once and in order, except those in a restored snapshot.
 */
export class StateMachineSafety implements Checker {
  readonly name = "state-machine safety"
  /** The first entry applied at each index, from 1 on. */
  readonly #applied: Entry[] = []
  readonly #appliedUpTo = new Map<MemberId, Index>()

  observe(event: Observation): string | undefined {
    const id = event.member.id
    if (event.type === "asked" || event.type === "crashed") return undefined
    if (event.type === "started") {
      this.#appliedUpTo.set(id, event.status.delivered)
      return undefined
    }
    for (const output of event.outputs) {
      if (output.type === "restore") this.#appliedUpTo.set(id, output.snapshot.index)
      if (output.type !== "committed") continue
      for (const entry of output.entries) {
        const problem = this.#apply(id, entry)
        if (problem !== undefined) return problem
      }
    }
    return undefined
  }

  #apply(id: MemberId, entry: Entry): string | undefined {
    const expected = (this.#appliedUpTo.get(id) ?? 0) + 1
    if (entry.index !== expected) return `member ${id} applies entry ${entry.index} where ${expected} is next`
    this.#appliedUpTo.set(id, entry.index)
    const first = this.#applied[entry.index - 1]
    if (first === undefined) {
      this.#applied[entry.index - 1] = entry
      return undefined
    }
    if (first.term === entry.term && sameBytes(first.data, entry.data)) return undefined
    return `member ${id} applies an entry of term ${entry.term} at ${entry.index}, another member one of term ${first.term}`
  }
}

/**
 * The application's state after each entry is the same on all members, whether entries were applied or a snapshot was
 * restored.
 */
export class StateHash implements Checker {
  readonly name = "state hash"
  readonly #hashes = new Map<Index, number>()

  observe({ member }: Observation): string | undefined {
    const { state, id } = member
    if (state === undefined) return undefined
    const known = this.#hashes.get(state.index)
    if (known === undefined) this.#hashes.set(state.index, state.hash)
    if (known === undefined || known === state.hash) return undefined
    return `the state of member ${id} after entry ${state.index} is not what another's was`
  }
}

/** A read sees at least everything that was committed when it was requested. */
export class ReadsAreLinearizable implements Checker {
  readonly name = "reads are linearizable"
  #committed: Index = 0
  readonly #asked = new Map<ReadContext, Index>()

  observe(event: Observation): string | undefined {
    if (event.type === "asked") this.#asked.set(event.context, this.#committed)
    if (event.type !== "stepped") return undefined
    const { status, outputs, member } = event
    this.#committed = Math.max(this.#committed, status.commit)
    for (const output of outputs) {
      if (output.type !== "read") continue
      for (const context of output.contexts) {
        const needed = this.#asked.get(context) ?? 0
        if (status.delivered < needed)
          return `member ${member.id} answers read ${context} at ${status.delivered}, asked for when ${needed} was committed`
      }
    }
    return undefined
  }
}
