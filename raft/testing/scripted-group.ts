import { InvariantViolation } from "../invariant.ts"
import type { RaftInput, RaftOutput, SaveOutput } from "../io.ts"
import { Raft } from "../raft.ts"
import { type Behaviour, defaultTiming, type Limits, type Timing } from "../settings.ts"
import { initialHardState, type MemberId } from "../types.ts"
import { Disk, LogView } from "./disk.ts"
import { type Member, type Process, StateMachine } from "./member.ts"
import { type InFlightMessage, ScriptedNetwork, showInFlight } from "./scripted-network.ts"
import { showSave } from "./show.ts"
import { showOutput, sortForReading } from "./show-output.ts"

/** Options of all members. By default the Raft of the paper, without pre-vote and check-quorum. */
export interface Settings {
  readonly behaviour: Partial<Behaviour>
  readonly limits: Partial<Limits>
  readonly timing: Partial<Timing>
}

/** What happens in a group, as data. */
export type GroupEvent =
  /** `delivered`: the receiver has acted on it. `cut`: it was sent on a link that is cut. */
  | ({ readonly type: "delivered" | "cut" } & InFlightMessage)
  /** Before and after a member acts on its timer. */
  | { readonly type: "timer-due" | "timer-fired"; readonly id: MemberId }
  | { readonly type: "output"; readonly id: MemberId; readonly output: RaftOutput }

const paper: Settings = { behaviour: { preVote: false, checkQuorum: false }, limits: { tail_entries: 0 }, timing: {} }

/**
 * A Raft group in which time passes, messages arrive and disks write only on command, and every effect is printed.
 * Deterministic: the output is a function of the calls.
 *
 * @example
 * const group = new ScriptedGroup()
 * perform(group, ["add-members", "1", "2", "3"])
 * perform(group, ["campaign", "1"])
 * console.log(group.takeOutput().join("\
 * "))
 */
export class ScriptedGroup {
  /** Milliseconds since the start. Changed by advance() only. */
  now = 0
  readonly network = new ScriptedNetwork()
  settings: Settings = paper
  /** Whether effects are not printed. */
  silent = false
  /** Called with every event, whether it is printed or not. */
  observe: (event: GroupEvent) => void = () => {}
  /** Initial disks of members that are added later. */
  readonly disks = new Map<MemberId, Disk>()
  /** Election timeouts that were set by command, in milliseconds. */
  readonly timeouts = new Map<MemberId, number>()
  readonly #members = new Map<MemberId, Member>()
  #output: string[] = []
  #depth = 0
  /**
   * Selects the messages that will be delivered within the present command. They are printed on arrival, and not when
   * they are sent.
   */
  #flows: (message: InFlightMessage) => boolean = () => false

  /** All members, in the order in which they were added. */
  get members(): ReadonlyArray<Member> {
    return [...this.#members.values()]
  }

  /** Range of the election timeout, in milliseconds: [min, max). */
  get electionSpan(): { readonly min: number; readonly max: number } {
    const { election_ms_min, election_ms_max } = { ...defaultTiming, ...this.settings.timing }
    return { min: election_ms_min, max: election_ms_max }
  }

  member(id: MemberId): Member | undefined {
    return this.#members.get(id)
  }

  /** Returns the lines that were printed since the last call. */
  takeOutput(): ReadonlyArray<string> {
    const output = this.#output
    this.#output = []
    return output
  }

  print(line: string): void {
    if (this.silent) return
    this.#output.push("  ".repeat(this.#depth) + line)
  }

  /** Adds a member without starting it. `voters`: as in RaftOptions. */
  add(id: MemberId, voters: ReadonlyArray<MemberId>): Member {
    const disk = this.disks.get(id) ?? new Disk({ hardState: initialHardState, entries: [] })
    const member: Member = { id, voters, disk, process: undefined, starts: 0, clockOffset_ms: 0 }
    this.#members.set(id, member)
    return member
  }

  start(member: Member): Process {
    const { id, voters, disk } = member
    const restored = disk.load()
    member.starts++
    const random = () => this.#chance(member)
    const applied = restored.snapshot?.index ?? 0
    const raft = new Raft({
      id,
      voters,
      random,
      now: this.#clock(member),
      restored: { ...restored, applied },
      ...this.settings,
    })
    const { commit } = raft.status()
    member.process = { raft, log: new LogView(restored.entries), machine: new StateMachine(restored.snapshot), commit }
    return member.process
  }

  /** Ends the process of a member. Pending saves are lost. */
  crash(member: Member): void {
    for (const save of member.disk.writing) this.print(`${member.id} loses ${showSave(save)}`)
    member.disk.forget()
    member.process = undefined
  }

  step(member: Member, input: RaftInput): void {
    const { process } = member
    if (process !== undefined) this.#execute(member, process, process.raft.step(this.#clock(member), input))
  }

  /** Calls a method of `Raft` other than `step`, through `make`, and executes its outputs. */
  call<R extends { readonly accepted: boolean; readonly outputs?: ReadonlyArray<RaftOutput> }>(
    member: Member,
    process: Process,
    make: (raft: Raft, now: number) => R,
  ): R {
    const result = make(process.raft, this.#clock(member))
    if (result.outputs !== undefined) this.#execute(member, process, result.outputs)
    return result
  }

  /** Makes the oldest pending save of a member durable. */
  write(member: Member): SaveOutput | undefined {
    const save = member.disk.write()
    if (save === undefined) return undefined
    if (member.disk.slow) this.print(`${member.id} has saved ${showSave(save)}`)
    this.step(member, { type: "saved", ticket: save.ticket })
    return save
  }

  /** Delivers messages, one after the other. */
  deliver(messages: ReadonlyArray<InFlightMessage>): void {
    for (const message of messages) {
      this.network.take([message])
      const to = this.#members.get(message.to)
      if (to?.process === undefined) {
        this.print(`${showInFlight(message, "-x")} (${message.to} is down)`)
        continue
      }
      this.print(showInFlight(message, "->"))
      this.#depth++
      this.step(to, { type: "message", from: message.from, message: message.message })
      this.#depth--
      this.observe({ type: "delivered", ...message })
    }
  }

  /** Delivers the selected messages and their replies until none is left. */
  stabilize(passes: (message: InFlightMessage) => boolean = () => true): void {
    this.#flows = passes
    for (let n = 0; ; n++) {
      if (n === deliveries_max) throw new InvariantViolation("the group does not end", this.network.messages.slice(-10))
      const next = this.network.messages.find(passes)
      if (next === undefined) break
      this.deliver([next])
    }
    this.#flows = () => false
  }

  /** Lets time pass and fires the timers that end meanwhile, in order; calls `meanwhile` after each. */
  advance(span_ms: number, meanwhile: () => void = () => {}): void {
    const end = this.now + span_ms
    for (let due = this.#nextDue(); due !== undefined && due.at <= end; due = this.#nextDue()) {
      this.now = Math.max(this.now, due.at)
      this.#wake(due.member)
      meanwhile()
    }
    this.now = end
  }

  /** Fires a member's timer now. Only its own clock advances. */
  fireTimer(member: Member, at: number): void {
    member.clockOffset_ms = Math.max(member.clockOffset_ms, at - this.now)
    this.#wake(member)
  }

  #wake(member: Member): void {
    this.print(`${member.id} wakes at ${this.#clock(member)}ms`)
    this.observe({ type: "timer-due", id: member.id })
    this.#depth++
    this.step(member, { type: "wake" })
    this.#depth--
    this.observe({ type: "timer-fired", id: member.id })
  }

  #nextDue(): { readonly member: Member; readonly at: number } | undefined {
    let first: { readonly member: Member; readonly at: number } | undefined
    for (const member of this.#members.values()) {
      const wake = member.process?.raft.nextWake()
      if (wake === undefined) continue
      const at = Math.max(wake - member.clockOffset_ms, this.now)
      if (first === undefined || at < first.at) first = { member, at }
    }
    return first
  }

  #clock({ clockOffset_ms }: Member): number {
    return this.now + clockOffset_ms
  }

  /** The random number that gives the member its election timeout. */
  #chance({ id, starts }: Member): number {
    const { min, max } = this.electionSpan
    // By default, each member's timeout is 100 ms longer than that of the member added before it.
    const place = [...this.#members.keys()].indexOf(id)
    const timeout_ms = this.timeouts.get(id) ?? Math.min(min + 100 * place, max - 1)
    // Add a fraction of a millisecond, which Raft rounds down. It differs after each start, so that request numbers do
    // not repeat.
    const part = 1 - 1 / (starts + 1)
    return (timeout_ms - min + part) / (max - min)
  }

  #execute(member: Member, process: Process, outputs: ReadonlyArray<RaftOutput>): void {
    const { commit } = process.raft.status()
    let untold = commit > process.commit
    process.commit = commit
    for (const output of sortForReading(outputs)) {
      if (untold && output.type !== "role" && output.type !== "configuration") {
        this.print(`${member.id} commits up to ${commit}`)
        untold = false
      }
      this.#executeOne(member, process, output)
    }
    if (untold) this.print(`${member.id} commits up to ${commit}`)
    if (!member.disk.slow) while (this.write(member) !== undefined);
  }

  #executeOne(member: Member, process: Process, output: RaftOutput): void {
    const { id, disk } = member
    this.observe({ type: "output", id, output })
    switch (output.type) {
      case "send":
        this.#send({ from: id, to: output.to, message: output.message })
        return
      case "save":
        this.print(`${id} ${disk.slow ? "is saving" : "saves"} ${showSave(output)}`)
        process.log.ask(output)
        disk.ask(output)
        return
      case "committed":
        for (const entry of output.entries) process.machine.apply(entry)
        break
      case "restore":
        process.machine.restore(output.snapshot)
        break
    }
    this.print(showOutput(id, output))
  }

  #send(message: InFlightMessage): void {
    if (this.network.isCut(message)) {
      this.print(showInFlight(message, "-x"))
      this.observe({ type: "cut", ...message })
      return
    }
    this.network.send(message)
    if (!this.#flows(message)) this.print(showInFlight(message, "~>"))
  }
}

/** The most messages that one `stabilize` delivers. It throws then, so that an endless exchange ends. */
const deliveries_max = 10_000
