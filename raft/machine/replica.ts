import type { Index } from "../types.ts"
import type { AnyMachine } from "./definition.ts"
import { decodeJson, encodeJson, freezeState } from "./json.ts"
import { type Call, type CallResult, perform } from "./perform.ts"
import type { Reply } from "./protocol.ts"

/** The limits at which the group forgets a client's session. A retry after that has an unknown outcome. */
export interface SessionLimits {
  /** A session expires after this long without a command, by the leader's clock. Default: one hour. */
  readonly idle_ms: number
  /** The most sessions, beyond which the one that was idle longest expires. Default: 10,000. */
  readonly count_max: number
}

export const defaultSessionLimits: SessionLimits = { idle_ms: 3_600_000, count_max: 10_000 }

/** The format version of log entries and snapshots. */
export const format = 1

/** The data of a log entry. It carries the leader's time and limits, so that all members expire the same sessions. */
export type LogCommand = { readonly format: number; readonly at: number } & (
  | { readonly type: "open"; readonly limits: SessionLimits }
  | { readonly type: "command"; readonly session: string; readonly number: number; readonly call: Call }
)

/** A client's last command (Ongaro's dissertation, §6.3). */
interface Session {
  readonly usedAt: number
  readonly number: number
  readonly result?: CallResult
}

interface Stored {
  readonly format: number
  readonly state: unknown
  readonly clock: number
  readonly limits: SessionLimits
  readonly sessions: ReadonlyArray<readonly [string, Session]>
}

/** A command that ran, as opposed to a retry that was answered from its session. */
export interface Change {
  readonly call: Call
  readonly before: unknown
  readonly after: unknown
  readonly result: CallResult
}

export interface Applied {
  readonly reply: Reply
  readonly change?: Change
}

/**
 * The state that every member builds from the log: the state machine's own, and the sessions that keep a retry from
 * applying twice.
 */
export class Replica {
  state: unknown
  /** The sessions by name, with the longest idle first. */
  protected sessions = new Map<string, Session>()
  readonly #machine: AnyMachine
  #limits = defaultSessionLimits
  #clock = 0

  constructor(machine: AnyMachine) {
    this.#machine = machine
    this.state = freezeState(machine.initial)
  }

  query(call: Call): CallResult {
    return perform(this.#machine, this.state, call).result
  }

  apply(index: Index, data: Uint8Array): Applied {
    const command = checkFormat(decodeJson(data) as LogCommand, "a log entry")
    this.#clock = Math.max(this.#clock, command.at)
    if (command.type === "open") return this.#open(`${index}-${command.at}`, command.limits)
    this.#expire()
    const session = this.sessions.get(command.session)
    if (session === undefined) return { reply: { type: "expired" } }
    // The client gave up on this command and has sent a later one.
    if (command.number < session.number) return { reply: { type: "undecided", leader: 0 } }
    if (command.number === session.number && session.result)
      return { reply: { type: "result", result: session.result } }

    const { call, number } = command
    const before = this.state
    const { state, result } = perform(this.#machine, before, call)
    this.state = state
    this.sessions.delete(command.session)
    this.sessions.set(command.session, { usedAt: this.#clock, number, result })
    return { reply: { type: "result", result }, change: { call, before, after: state, result } }
  }

  snapshot(): Uint8Array {
    const sessions = [...this.sessions]
    return encodeJson({
      format,
      state: this.state,
      clock: this.#clock,
      limits: this.#limits,
      sessions,
    } satisfies Stored)
  }

  restore(data: Uint8Array): void {
    const stored = checkFormat(decodeJson(data) as Stored, "a snapshot")
    this.state = freezeState(stored.state)
    this.sessions = new Map(stored.sessions)
    this.#clock = stored.clock
    this.#limits = stored.limits
  }

  /** Opens a session. Its name is never reused, so a late command cannot revive an expired one. */
  #open(session: string, limits: SessionLimits): Applied {
    this.#limits = limits
    this.sessions.set(session, { usedAt: this.#clock, number: 0 })
    this.#expire()
    return { reply: { type: "opened", session } }
  }

  #expire(): void {
    const { idle_ms, count_max } = this.#limits
    for (const [name, { usedAt }] of this.sessions) {
      if (this.sessions.size <= count_max && this.#clock - usedAt <= idle_ms) return
      this.sessions.delete(name)
    }
  }
}

function checkFormat<Data extends { readonly format: number }>(data: Data, what: string): Data {
  if (data.format === format) return data
  throw new Error(`${what} has format ${data.format}, and this version reads only format ${format}`)
}
