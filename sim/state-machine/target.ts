import type { CallOutcome } from "../../raft/machine/client.ts"
import {
  type AnyMachine,
  type CommandCall,
  isCommand,
  isQuery,
  type MachineCall,
} from "../../raft/machine/definition.ts"
import { type Call, type CallResult, copyCall } from "../../raft/machine/perform.ts"
import type { Change } from "../../raft/machine/replica.ts"
import { memberRows } from "../actions/members.ts"
import { CheckMisuse } from "../chaos/property/check.ts"
import { Effects, effectOf, needsLeader } from "../chaos/property/effects.ts"
import { lastRead_ms, offset, type RunUntil, type Target } from "../chaos/property/target.ts"
import type { HistoryVerdict } from "../chaos/raft/check-history.ts"
import { shown } from "../cluster/arguments.ts"
import type { Election } from "../cluster/journal.ts"
import type { RaftView } from "../cluster/observations.ts"
import { describeFault } from "../raft/fault.ts"
import type { EventQueue } from "../time/event-queue.ts"
import { Group, type GroupOptions, type SimulatedClient } from "./group.ts"
import { CallHistory, describeCall, describeResult, wholeState } from "./history.ts"
import type { AppliedCommand, MachineRun } from "./run.ts"
import type { MachineSchedule, MemberFault } from "./schedule.ts"

/** The deadline of a schedule's calls: long enough for an election, and short enough that some outcomes are unknown. */
const timeout_ms = 3_000

interface Caller {
  readonly link: SimulatedClient
  /** The client's calls, which it makes one after the other. */
  readonly next: Array<() => void>
}

/** Runs a schedule on a user's machine. */
export class MachineTarget<M extends AnyMachine> implements Target, MachineRun<M> {
  state: M["initial"]
  readonly applied: Array<AppliedCommand<M>> = []
  readonly effects = new Effects()
  acknowledgedWrites = 0
  unknownOutcomes = 0
  healedAt: number | undefined
  /** Describes the first violation of the rules for machines. */
  defect: string | undefined
  /** Describes the first entry after which two members had different states. */
  disagreement: string | undefined
  readonly #machine: AnyMachine
  readonly #schedule: MachineSchedule<MachineCall<M>>
  readonly #group: Group
  readonly #history: CallHistory
  readonly #callers = new Map<string, Caller>()
  readonly #states = new Map<number, { readonly host: string; readonly json: string }>()
  readonly #steps: Array<() => string> = []
  #lastIndex = 0
  #hasReadAll = false

  constructor(machine: M, schedule: MachineSchedule<MachineCall<M>>, createDriver?: GroupOptions["createDriver"]) {
    this.state = machine.initial
    this.#machine = { ...machine, queries: { ...machine.queries, [wholeState]: (state: unknown) => state } }
    this.#schedule = schedule
    this.#history = new CallHistory(this.#machine)
    const { seed, members } = schedule
    this.#group = new Group(this.#machine, {
      seed,
      members,
      createDriver,
      applied: (...all) => this.#noteState(...all),
    })
  }

  get queue(): EventQueue {
    return this.#group.queue
  }

  get now(): number {
    return this.queue.now
  }

  get isHealed(): boolean {
    return this.healedAt !== undefined
  }

  get elections(): ReadonlyArray<Election> {
    return this.#group.elections
  }

  get steps(): ReadonlyArray<string> {
    return this.#steps.map((words) => words())
  }

  readonly raft = (): RaftView => this.#group.view()

  prepare(runUntil: RunUntil): void {
    runUntil(() => this.#group.hosts.every(({ driver }) => (driver?.status().commit ?? 0) > 0), lastRead_ms)
  }

  play(runUntil: RunUntil): void {
    for (const step of this.#schedule.steps) {
      const { now } = this
      if (step.type === "call") {
        this.#enqueue(step.client, this.#checkedCall(step.call), step.losesAnswer === true)
      } else {
        this.#steps.push(() => `${offset(now)} ${describeFault(step)}`)
        if (this.#hasVictim(step)) this.effects.add(effectOf(step.type, memberRows[step.type].kind, false))
        this.#group.inject(step)
      }
      runUntil(() => false, step.wait_ms)
    }
    // The last calls meet the faults too. Otherwise a schedule could not shrink to one without a wait at its end.
    runUntil(() => this.#isIdle(), timeout_ms)
  }

  afterEvent(): void {
    this.#group.noteElections()
  }

  heal(): void {
    if (this.isHealed) return
    const { now } = this
    this.#steps.push(() => `${offset(now)} all faults end`)
    this.#group.heal()
    this.healedAt = now
  }

  readAll(runUntil: RunUntil): string | undefined {
    this.heal()
    if (this.#hasReadAll) return undefined
    // Every call ends by its deadline.
    runUntil(() => this.#isIdle(), timeout_ms * this.#schedule.steps.length)
    for (const { id, name } of this.#group.hosts) {
      const end = this.#history.begin(`at ${name}`, [wholeState])
      let last: CallOutcome | undefined
      this.#group.connect(id).client.call([wholeState], lastRead_ms, (outcome) => {
        last = outcome
        end(outcome)
      })
      runUntil(() => last !== undefined, lastRead_ms)
      if (last?.type !== "result") return `a client has no answer ${lastRead_ms} ms after all faults had ended`
    }
    this.#hasReadAll = true
    return undefined
  }

  checkHistory(): HistoryVerdict {
    return this.#history.check()
  }

  #hasVictim(fault: MemberFault): boolean {
    if (fault.type === "crash" || fault.type === "pause") return this.#group.host(fault.member).driver !== undefined
    return !needsLeader(fault.type) || this.#group.leader() !== undefined
  }

  #isIdle(): boolean {
    return [...this.#callers.values()].every(({ next }) => next.length === 0)
  }

  #checkedCall(call: Call): Call {
    const machine = this.#machine
    if (!Array.isArray(call) || !(isCommand(machine, call[0]) || isQuery(machine, call[0]))) {
      const names = Object.keys({ ...machine.commands, ...machine.queries }).filter((name) => name !== wholeState)
      throw new CheckMisuse(`a call is a list that starts with one of ${names.join(", ")}, not ${shown(call)}`)
    }
    try {
      return copyCall(call)
    } catch (error) {
      throw new CheckMisuse((error as Error).message)
    }
  }

  #enqueue(client: string, call: Call, losesAnswer: boolean): void {
    const caller = this.#callers.get(client) ?? {
      link: this.#group.connect((this.#callers.size % this.#group.hosts.length) + 1),
      next: [],
    }
    this.#callers.set(client, caller)
    caller.next.push(() => this.#call(client, caller, call, losesAnswer))
    if (caller.next.length === 1) caller.next[0]?.()
  }

  #call(client: string, { link, next }: Caller, call: Call, losesAnswer: boolean): void {
    const { now } = this
    const end = this.#history.begin(client, call)
    const loss = losesAnswer ? " (the first answer is lost)" : ""
    let ending = ""
    this.#steps.push(() => `${offset(now)} ${client} calls ${describeCall(call)}${ending}${loss}`)
    link.losses = losesAnswer ? 1 : 0
    link.client.call(call, timeout_ms, (outcome) => {
      end(outcome)
      if (losesAnswer && link.losses === 0) this.effects.add(["answer"])
      ending = outcome.type === "result" ? ` -> ${describeResult(outcome.result)}` : ` -> ${outcome.type}`
      if (outcome.type === "unknown") this.unknownOutcomes++
      if (outcome.type === "result") this.#noteDefect(outcome.result)
      if (outcome.type === "result" && outcome.result.ok && isCommand(this.#machine, call[0])) this.acknowledgedWrites++
      next.shift()
      next[0]?.()
    })
  }

  #noteDefect(result: CallResult): void {
    if (!result.ok && result.isDefect) this.defect ??= result.message
  }

  #noteState(host: string, index: number, state: unknown, change: Change | undefined): void {
    const json = JSON.stringify(state)
    const first = this.#states.get(index) ?? { host, json }
    this.#states.set(index, first)
    if (first.json !== json) {
      const question = "does a command use a clock, randomness or a variable outside the state?"
      this.disagreement ??= `after entry ${index}, ${first.host} had ${first.json} and ${host} has ${json}; ${question}`
    }
    if (index <= this.#lastIndex) return
    this.#lastIndex = index
    this.state = state
    if (change === undefined) return
    const { call, before, after, result } = change
    this.#noteDefect(result)
    this.applied.push({
      call: call as CommandCall<M>,
      before,
      after,
      result: result.ok ? result.value : undefined,
      error: result.ok ? undefined : result.message,
    })
  }
}
