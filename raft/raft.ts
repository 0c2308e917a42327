import { advanceOwnMatch, awaitVoters, isSavingVote, nextWake, receive, wake } from "./algorithm.ts"
import {
  checkChanges,
  checkCommand,
  checkCommands,
  checkInput,
  checkTime,
  limitsFrom,
  timingFrom,
} from "./arguments.ts"
import type { ConfigurationChange } from "./confchange/changes.ts"
import { proposeChange } from "./confchange/propose-change.ts"
import { InvariantViolation } from "./invariant.ts"
import type {
  ChangeResult,
  ProposeResult,
  RaftInput,
  RaftOutput,
  ReadContext,
  ReadResult,
  Ticket,
  TransferResult,
} from "./io.ts"
import type { Metrics } from "./metrics.ts"
import { proposalError, proposeBatch, proposeData, startReadRound } from "./replication.ts"
import { becomeFollower, resetElectionTimer } from "./roles.ts"
import type { Limits, Timing } from "./settings.ts"
import { takeSnapshot } from "./snapshot/compaction.ts"
import { type RaftOptions, startingState } from "./start.ts"
import { diskTimeout_ms, type State } from "./state.ts"
import { type RaftStatus, statusOf } from "./status.ts"
import { finishStep, type Reported, reportOf } from "./step-end.ts"
import { beginTransfer } from "./transfer.ts"
import { type Entry, type MemberId, none } from "./types.ts"

/**
 * One member of a Raft group, as a deterministic state machine: no I/O, clock or randomness of its own. Each call returns outputs, which the
 * driver executes in order; messages that must wait for the disk are held back in here. A wrong argument is refused with a TypeError and changes
 * nothing. If a call throws anything else, it broke an invariant, and every later call throws, too.
 *
 * Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended version), and Ongaro's dissertation.
 *
 * @example
 * const storage = new MemoryLogStorage()
 * const raft = new Raft({ id: 1, voters: [1], random: Math.random, now: Date.now(), restored: storage.load() })
 * for (const output of raft.step(Date.now(), { type: "wake" })) {
 *   if (output.type === "save") storage.save(output) // then give { type: "saved", ticket: output.ticket }
 * }
 * const at = raft.nextWake() // when to give the next "wake"
 */
export class Raft {
  readonly #state: State
  #reported: Reported
  /** True during a call, and for ever after one that threw, because that call left the state incomplete. */
  #busy = false
  /** Milliseconds by which the caller's clock was set back since the start. */
  #clockOffset_ms = 0

  constructor(options: RaftOptions) {
    this.#state = startingState(options)
    this.#reported = reportOf(this.#state)
  }

  /**
   * Handles one input. `now` is in integer milliseconds; if the clock was set back, no time has passed.
   *
   * @example raft.step(Date.now(), { type: "message", from: 2, message })
   */
  step(now: number, input: RaftInput): ReadonlyArray<RaftOutput> {
    checkInput(input)
    const state = this.#begin(now)
    if (state.role === "stopped") {
      this.#busy = false
      return []
    }
    switch (input.type) {
      case "message":
        receive(state, input.from, input.message)
        break
      case "saved":
        this.#saved(input.ticket)
        break
      case "wake":
        wake(state)
        break
      case "save-failed":
        this.#saveFailed(input.ticket)
        break
      case "snapshot":
        takeSnapshot(state, input.index, input.data)
        break
    }
    return this.#finish()
  }

  /**
   * Proposes a command, which must not be empty, nor be changed afterwards. Only a leader accepts it, and an accepted command may still be lost:
   * `Proposals` tells.
   *
   * @example
   * const proposed = raft.propose(Date.now(), new TextEncoder().encode("color=blue"))
   * if (!proposed.accepted) console.log(proposed.error, "ask member", proposed.leader)
   */
  propose(now: number, data: Uint8Array): ProposeResult {
    checkCommand(data)
    const state = this.#begin(now)
    const index = proposeData(state, data)
    if (typeof index === "string") return this.#refuse(index)
    return { accepted: true, index, term: state.term, outputs: this.#finish() }
  }

  /** Proposes one or more commands, all or none. `index` is that of the first. */
  proposeAll(now: number, datas: ReadonlyArray<Uint8Array>): ProposeResult {
    checkCommands(datas)
    const state = this.#begin(now)
    const index = proposeBatch(state, datas)
    if (typeof index === "string") return this.#refuse(index)
    return { accepted: true, index, term: state.term, outputs: this.#finish() }
  }

  /**
   * Requests a linearizable read, on any member. The output `read` with this `context` follows as soon as the application's state is recent
   * enough, or `read-lost` if the leader changes first.
   */
  read(now: number, context: ReadContext): ReadResult {
    const state = this.#begin(now)
    const { role, leader, limits, reads } = state
    if (role === "stopped") return this.#refuse("stopped")
    if (leader === none) return this.#refuse("no leader")
    if (reads.waiting >= limits.waiting_max) return this.#refuse("too many waiting")
    state.metrics.reads++
    if (role !== "leader") reads.forwardRead(state, context)
    else if (reads.addRead(state, { context })) startReadRound(state)
    return { accepted: true, outputs: this.#finish() }
  }

  /**
   * Transfers leadership to `to`, by default to the most up-to-date voter. Until the transfer is done, another call
   * changes its target, and a transfer to this member itself cancels it.
   */
  transfer(now: number, to?: MemberId): TransferResult {
    const state = this.#begin(now)
    if (state.role !== "leader") return this.#refuse(state.role === "stopped" ? "stopped" : "not leader")
    const chosen = beginTransfer(state, to)
    if (typeof chosen === "object") return this.#refuse(chosen.error)
    return { accepted: true, to: chosen, outputs: this.#finish() }
  }

  /**
   * Changes the membership, all changes in one step. Refused while another change is in progress.
   *
   * @example raft.change(Date.now(), [{ type: "join", id: 4 }, { type: "remove", id: 2 }])
   */
  change(now: number, changes: ReadonlyArray<ConfigurationChange>): ChangeResult {
    checkChanges(changes)
    const state = this.#begin(now)
    const index = proposalError(state) ?? proposeChange(state, changes)
    if (typeof index === "string") return this.#refuse(index)
    return { accepted: true, index, term: state.term, outputs: this.#finish() }
  }

  /** Changes how often snapshots are due, and how many entries before them are kept. */
  setCompaction(limits: Pick<Limits, "snapshotInterval_entries" | "tail_entries">): void {
    this.#state.limits = limitsFrom(limits, this.#state.limits)
  }

  /** Changes timeouts. A running election timeout starts again; a leader's next heartbeat is not postponed. */
  setTiming(timing: Partial<Timing>): void {
    const state = this.#state
    state.timing = timingFrom({ ...state.timing, ...timing })
    if (state.role === "leader") state.heartbeatAt = Math.min(state.heartbeatAt, state.now + state.timing.heartbeat_ms)
    else if (!state.configuration.isSoleVoter(state.id)) resetElectionTimer(state)
  }

  /**
   * When to pass the input `wake`, in milliseconds as `now`; undefined: no timer is running. Ask again after every
   * call.
   */
  nextWake(): number | undefined {
    const at = nextWake(this.#state)
    return at === undefined ? undefined : at - this.#clockOffset_ms
  }

  status(): RaftStatus {
    return statusOf(this.#state)
  }

  /** The last entries of the log, at most `count`. */
  lastEntries(count: number): ReadonlyArray<Entry> {
    return this.#state.log.lastEntries(count)
  }

  /** Whether this proposal is committed, but has yet to reach this member's disk. The output `committed` waits for that. */
  isCommittedElsewhere({ index, term }: Pick<Entry, "index" | "term">): boolean {
    const { log } = this.#state
    return index > log.durable && index <= log.commit && log.matches(index, term)
  }

  /** Whether a leadership transfer is in progress; proposals are refused meanwhile. */
  get isTransferring(): boolean {
    return this.#state.transfer !== undefined
  }

  metrics(): Readonly<Metrics> {
    return { ...this.#state.metrics }
  }

  #begin(now: number): State {
    checkTime(now)
    const state = this.#state
    if (this.#busy)
      throw new InvariantViolation("an earlier call threw: this member must not continue", statusOf(state))
    this.#busy = true
    const at = now + this.#clockOffset_ms
    if (at >= state.now) state.now = at
    else this.#clockOffset_ms += state.now - at
    return state
  }

  #refuse<Error>(error: Error): { readonly accepted: false; readonly error: Error; readonly leader: MemberId } {
    this.#busy = false
    return { accepted: false, error, leader: this.#state.leader }
  }

  #saved(ticket: Ticket): void {
    const state = this.#state
    if (ticket > state.outbox.lastTicket) throw new InvariantViolation("saved what was never asked for", { ticket })
    // Saves may be reported out of order, and a later ticket has already covered this one.
    if (ticket <= state.outbox.savedTicket) return
    state.log.saved(ticket)
    state.diskLag.saved(state.log.durable)
    if (state.timedSave !== undefined && ticket >= state.timedSave.ticket) {
      state.save_ms = Math.min(state.now - state.timedSave.since, diskTimeout_ms(state))
      state.timedSave = undefined
    }
    state.savePendingSince = ticket === state.outbox.lastTicket ? undefined : state.now
    advanceOwnMatch(state)
    const wasSavingVote = isSavingVote(state)
    const released = state.outbox.saved(ticket)
    if (wasSavingVote && !isSavingVote(state)) awaitVoters(state)
    for (const { to, message } of released) {
      // Messages of an earlier term, and vote requests of an election that is over, are obsolete.
      if (message.term < state.term || (message.type === "vote" && state.role !== "candidate")) continue
      if (to === state.id) receive(state, to, message)
      else state.outbox.send(to, message)
    }
  }

  #saveFailed(ticket: Ticket): void {
    const state = this.#state
    if (ticket > state.outbox.lastTicket)
      throw new InvariantViolation("a save failed that nobody asked for", { ticket })
    state.log.saveFailed(ticket)
    state.outbox.saveFailed(ticket)
    state.metrics.savesFailed++
    state.saveRetryAt = state.now + state.timing.saveRetry_ms
    state.savePendingSince = undefined
    state.timedSave = undefined
    becomeFollower(state, state.term, state.role === "follower" ? state.leader : none)
  }

  #finish(): ReadonlyArray<RaftOutput> {
    this.#reported = finishStep(this.#state, this.#reported)
    this.#busy = false
    return this.#state.outbox.take()
  }
}
