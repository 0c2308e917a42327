import { decodeMessage, encodeMessage } from "../codec/message.ts"
import type { RaftInput, RaftOutput, ReadContext, SaveOutput } from "../io.ts"
import { Proposals } from "../proposals.ts"
import { Raft } from "../raft.ts"
import type { Limits, Timing } from "../settings.ts"
import type { RaftStatus } from "../status.ts"
import type { PersistentState } from "../storage/log-storage.ts"
import type { Entry, Index, MemberId, Snapshot } from "../types.ts"
import { type AnyMachine, isCommand, isQuery } from "./definition.ts"
import { encodeJson } from "./json.ts"
import type { Call } from "./perform.ts"
import type { Question, Reply } from "./protocol.ts"
import { type Change, defaultSessionLimits, format, type LogCommand, Replica, type SessionLimits } from "./replica.ts"

/**
 * The clocks, network and disk of a member, which are simulated or real. No method may call back into the driver before
 * it returns.
 */
export interface Platform {
  /** The time in milliseconds, for timeouts. */
  now(): number
  /** The time by which sessions expire. It must be comparable between members and across restarts. */
  wallClock(): number
  random(): number
  /** Sets the one timer that calls `wake`, replacing the previous time. Undefined cancels it. */
  wakeAt(at: number | undefined): void
  send(to: MemberId, frame: Uint8Array): void
  load(): PersistentState
  /** Writes the saves in order. The driver passes no more saves until `done` has been called. */
  save(saves: ReadonlyArray<SaveOutput>, done: (isDurable: boolean) => void): void
  /** Reports the state to an observer, after an entry is applied or a snapshot is restored. */
  applied?(index: Index, state: unknown, change: Change | undefined): void
}

export interface DriverOptions {
  readonly id: MemberId
  readonly voters: ReadonlyArray<MemberId>
  readonly timing?: Partial<Timing> | undefined
  readonly limits?: Partial<Limits> | undefined
  readonly sessions?: Partial<SessionLimits> | undefined
}

export type Respond = (reply: Reply) => void

/**
 * Runs one member of a state machine's group. It does no I/O, so the simulation and `serve` share it. Call `wake`
 * first.
 */
export class Driver {
  readonly replica: Replica
  readonly #machine: AnyMachine
  readonly #platform: Platform
  readonly #raft: Raft
  readonly #sessionLimits: SessionLimits
  readonly #proposals = new Proposals<Respond>()
  readonly #reads = new Map<ReadContext, { readonly call: Call; readonly respond: Respond }>()
  #readCount = 0
  #saves: Array<SaveOutput> = []
  #isSaving = false

  constructor(machine: AnyMachine, options: DriverOptions, platform: Platform, replica = new Replica(machine)) {
    const { id, voters, timing = {}, limits = {}, sessions } = options
    this.replica = replica
    this.#machine = machine
    this.#platform = platform
    this.#sessionLimits = { ...defaultSessionLimits, ...sessions }
    const random = (): number => platform.random()
    const behaviour = { recoverEmpty: true }
    this.#raft = new Raft({
      id,
      voters,
      timing,
      limits,
      behaviour,
      random,
      now: platform.now(),
      restored: platform.load(),
    })
  }

  status(): RaftStatus {
    return this.#raft.status()
  }

  wake(): void {
    this.#step({ type: "wake" })
  }

  /** Handles a frame from another member. A damaged frame is dropped, as if it were lost. */
  receive(from: MemberId, frame: Uint8Array): void {
    const decoded = decodeMessage(frame)
    if (decoded.ok) this.#step({ type: "message", from, message: decoded.value })
  }

  request(question: Question, respond: Respond): void {
    const at = this.#platform.wallClock()
    if (question.type === "open") {
      this.#propose({ format, at, type: "open", limits: this.#sessionLimits }, respond)
      return
    }
    const { call } = question
    const isKnown = question.type === "query" ? isQuery : isCommand
    if (!isKnown(this.#machine, call[0])) {
      respond({ type: "invalid", reason: `the member's machine has no ${question.type} ${call[0]}` })
    } else if (question.type === "query") {
      this.read(call, respond)
    } else {
      this.#propose({ format, at, type: "command", session: question.session, number: question.number, call }, respond)
    }
  }

  /** Answers a query, once a quorum has confirmed that this member's state is recent. */
  protected read(call: Call, respond: Respond): void {
    const context = ++this.#readCount
    const read = this.#raft.read(this.#platform.now(), context)
    if (read.accepted) {
      this.#reads.set(context, { call, respond })
      this.#execute(read.outputs)
    } else {
      respond({ type: "refused", leader: read.leader })
    }
  }

  #propose(command: LogCommand, respond: Respond): void {
    const proposed = this.#raft.propose(this.#platform.now(), encodeJson(command))
    if (proposed.accepted) {
      this.#proposals.add(proposed, respond)
      this.#execute(proposed.outputs)
    } else if (proposed.error === "entry too large") {
      respond({ type: "invalid", reason: "the command is larger than limits.entry_bytes_max" })
    } else {
      respond({ type: "refused", leader: proposed.leader })
    }
  }

  #step(input: RaftInput): void {
    this.#execute(this.#raft.step(this.#platform.now(), input))
  }

  #execute(outputs: ReadonlyArray<RaftOutput>): void {
    let snapshot: RaftInput | undefined
    for (const output of outputs) {
      switch (output.type) {
        case "send":
          this.#platform.send(output.to, encodeMessage(output.message))
          break
        case "save":
          this.#saves.push(output)
          break
        case "committed":
          this.#apply(output.entries)
          break
        case "restore":
          this.#restore(output.snapshot)
          break
        case "snapshot-due":
          snapshot = { type: "snapshot", index: output.index, data: this.replica.snapshot() }
          break
        case "read":
        case "read-lost":
          for (const context of output.contexts) this.#endRead(context, output.type === "read")
      }
    }
    this.#flush()
    this.#platform.wakeAt(this.#raft.nextWake())
    // The snapshot is passed in last, because its outputs must come after all of the above.
    if (snapshot) this.#step(snapshot)
  }

  #apply(entries: ReadonlyArray<Entry>): void {
    const replies = new Map<Index, Reply>()
    for (const { index, kind, data } of entries) {
      // Configurations, and the empty first entry of each leader, are not for the machine.
      if (kind !== "command" || data.length === 0) continue
      const { reply, change } = this.replica.apply(index, data)
      replies.set(index, reply)
      this.#platform.applied?.(index, this.replica.state, change)
    }
    for (const { context: respond, index, outcome } of this.#proposals.committed(entries)) {
      const reply = outcome === "committed" ? replies.get(index) : undefined
      respond(reply ?? this.#noResult(outcome === "lost"))
    }
  }

  #restore(snapshot: Snapshot): void {
    this.replica.restore(snapshot.data)
    this.#platform.applied?.(snapshot.index, this.replica.state, undefined)
    for (const { context: respond, outcome } of this.#proposals.restored(snapshot)) {
      respond(this.#noResult(outcome === "lost"))
    }
  }

  #endRead(context: ReadContext, isConfirmed: boolean): void {
    const read = this.#reads.get(context)
    this.#reads.delete(context)
    read?.respond(isConfirmed ? { type: "result", result: this.replica.query(read.call) } : this.#noResult(true))
  }

  #noResult(hadNoEffect: boolean): Reply {
    return { type: hadNoEffect ? "refused" : "undecided", leader: this.#raft.status().leader }
  }

  #flush(): void {
    const saves = this.#saves
    const first = saves[0]
    const last = saves.at(-1)
    if (this.#isSaving || first === undefined || last === undefined) return
    this.#saves = []
    this.#isSaving = true
    this.#platform.save(saves, (isDurable) => {
      this.#isSaving = false
      // After a failed save, the queued ones would leave a gap in the log. Raft outputs their contents again.
      if (!isDurable) this.#saves = []
      this.#step(isDurable ? { type: "saved", ticket: last.ticket } : { type: "save-failed", ticket: first.ticket })
    })
  }
}
