import type { RaftOutput, Ticket } from "./io.ts"
import type { Log } from "./log/log.ts"
import type { Message } from "./message.ts"
import type { HardState, MemberId, Term } from "./types.ts"

interface WaitingMessage {
  readonly ticket: Ticket
  readonly to: MemberId
  readonly message: Message
}

/** The part of State that is saved as the hard state. */
interface Voter {
  readonly term: Term
  readonly vote: MemberId
  readonly recovering?: object | undefined
}

/**
 * Outputs of the present step, and messages that wait for the disk: sendAfterSave() holds a message back until all state at the end of its step
 * is durable, so that a member still knows after a crash what it told others.
 */
export class Outbox {
  #outputs: RaftOutput[] = []
  #afterSave: { to: MemberId; message: Message }[] = []
  readonly #waiting: WaitingMessage[] = []
  #lastTicket: Ticket = 0
  #savedTicket: Ticket = 0
  /** The hard state of the latest save. */
  #hardState: HardState
  /** The ticket of the latest save with a new term or vote. */
  #voteTicket: Ticket = 0
  /** Whether a save has failed, so that the hard state must be saved again. */
  #hardStateLost = false

  constructor(hardState: HardState) {
    this.#hardState = hardState
  }

  output(output: RaftOutput): void {
    this.#outputs.push(output)
  }

  send(to: MemberId, message: Message): void {
    this.#outputs.push({ type: "send", to, message })
  }

  /**
   * Sends a message once the state is durable. The receiver may be this member itself, as for a candidate's own vote.
   */
  sendAfterSave(to: MemberId, message: Message): void {
    this.#afterSave.push({ to, message })
  }

  /** Outputs a save if anything has changed, and returns whether it did. Then sends the messages that need not wait. */
  flush(log: Log, { term, vote, recovering }: Voter): boolean {
    const before = this.#hardState
    const hasRecovered = before.recovering === true && recovering === undefined
    const newTerm = term !== before.term || vote !== before.vote || hasRecovered || this.#hardStateLost
    const saves = newTerm || log.hasUnsaved
    if (saves) {
      const ticket = ++this.#lastTicket
      const { entries, truncateFrom, snapshot, compactTo } = log.startSave(ticket)
      const hardState =
        newTerm || log.commit !== before.commit
          ? { term, vote, commit: log.commit, ...(recovering && { recovering: true as const }) }
          : undefined
      if (hardState !== undefined) this.#hardState = hardState
      if (newTerm) this.#voteTicket = ticket
      this.#hardStateLost = false
      this.#outputs.push({ type: "save", ticket, hardState, snapshot, compactTo, truncateFrom, entries })
    }
    if (this.#afterSave.length > 0) this.#holdBack()
    return saves
  }

  /** Returns the messages that waited for the saves up to this ticket. */
  saved(ticket: Ticket): ReadonlyArray<{ readonly to: MemberId; readonly message: Message }> {
    if (ticket > this.#savedTicket) this.#savedTicket = ticket
    let released = 0
    while ((this.#waiting[released]?.ticket ?? Number.POSITIVE_INFINITY) <= this.#savedTicket) released++
    return released === 0 ? none : this.#waiting.splice(0, released)
  }

  /** Drops the messages that waited for this save or a later one. */
  saveFailed(ticket: Ticket): void {
    const kept = this.#waiting.findIndex((held) => held.ticket >= ticket)
    if (kept >= 0) this.#waiting.length = kept
    this.#afterSave = []
    this.#hardStateLost = true
  }

  /** Drops messages that would have to wait for a save, while the disk refuses saves. */
  discardUnsaved(): void {
    this.#afterSave = []
  }

  get lastTicket(): Ticket {
    return this.#lastTicket
  }

  /** The ticket up to which all saves are durable. */
  get savedTicket(): Ticket {
    return this.#savedTicket
  }

  /** Whether the term or the vote is still on its way to the disk. */
  get isSavingVote(): boolean {
    return this.#voteTicket > this.#savedTicket && !this.#hardStateLost
  }

  take(): ReadonlyArray<RaftOutput> {
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }

  #holdBack(): void {
    for (const { to, message } of this.#afterSave) {
      if (this.#lastTicket === this.#savedTicket) this.send(to, message)
      else this.#waiting.push({ ticket: this.#lastTicket, to, message })
    }
    this.#afterSave = []
  }
}

const none: ReadonlyArray<WaitingMessage> = []
