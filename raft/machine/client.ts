import { type MemberId, none } from "../types.ts"
import { type AnyMachine, isQuery } from "./definition.ts"
import type { Call, CallResult } from "./perform.ts"
import type { Answer, Question, Request } from "./protocol.ts"

/**
 * The network and timers of a client, which are simulated or real. Neither method may call back into the client before
 * it returns.
 */
export interface ClientPlatform {
  send(to: MemberId, request: Request): void
  /** Calls `act` after the delay. Returns a function that cancels the timer. */
  after(delay_ms: number, act: () => void): () => void
}

export type CallOutcome =
  | { readonly type: "result"; readonly result: CallResult }
  /** The call had no effect, and never will. */
  | { readonly type: "not applied"; readonly reason: string }
  /** The call may have taken effect, or may still do so, at most once. */
  | { readonly type: "unknown"; readonly reason: string }

interface Session {
  readonly name: string
  number: number
}

interface Pending {
  readonly call: Call
  readonly done: (outcome: CallOutcome) => void
  /** The attempts that have no answer yet, by ID. */
  readonly attempts: Map<number, Question>
  /** How many attempts may have applied the command. */
  doubts: number
  redirects: number
  session: Session | undefined
  latest: { readonly id: number; readonly to: MemberId } | undefined
  cancelRetry: () => void
  cancelDeadline: () => void
}

/** How long a client waits for an answer before it tries the next member. A late answer still counts. */
const attempt_ms = 500
/**
 * The delay before a refused attempt is retried, if the reply names no other member as leader or the call has already
 * followed two redirects.
 */
const pause_ms = 50
/**
 * The most calls in progress at once. A session runs one command at a time, so this also limits a client's sessions.
 */
const active_max = 64

/**
 * A state machine's client, which finds the leader and retries until the deadline. It does no I/O, so the simulation
 * and `connect` share it.
 */
export class Client {
  readonly #machine: AnyMachine
  readonly #members: ReadonlyArray<MemberId>
  readonly #platform: ClientPlatform
  readonly #idleSessions: Array<Session> = []
  readonly #waiting = new Set<Pending>()
  readonly #active = new Set<Pending>()
  readonly #byAttempt = new Map<number, Pending>()
  #attemptCount = 0
  /**
   * The member to try next for each kind of call. Queries stay with a member that answers them, and commands with the
   * leader.
   */
  readonly #targets: Record<"query" | "command", MemberId>

  constructor(machine: AnyMachine, members: ReadonlyArray<MemberId>, first: MemberId, platform: ClientPlatform) {
    this.#machine = machine
    this.#members = members
    this.#platform = platform
    this.#targets = { query: first, command: first }
  }

  /** Starts a call, and passes its outcome to `done` once. Returns a function that gives up before the deadline. */
  call(call: Call, timeout_ms: number, done: (outcome: CallOutcome) => void): (reason: string) => void {
    const giveUp = (reason: string): void => this.#giveUp(pending, reason)
    const pending: Pending = {
      call,
      done,
      attempts: new Map(),
      doubts: 0,
      redirects: 0,
      session: undefined,
      latest: undefined,
      cancelRetry: () => {},
      cancelDeadline: this.#platform.after(timeout_ms, () => giveUp(`no result within ${timeout_ms} ms`)),
    }
    this.#waiting.add(pending)
    this.#startWaiting()
    return giveUp
  }

  /** Ends all calls. */
  giveUpAll(reason: string): void {
    for (const pending of [...this.#waiting, ...this.#active]) this.#giveUp(pending, reason)
  }

  receive(answer: Answer): void {
    const pending = this.#byAttempt.get(answer.id)
    const question = pending?.attempts.get(answer.id)
    if (pending === undefined || question === undefined) return
    this.#byAttempt.delete(answer.id)
    pending.attempts.delete(answer.id)
    if (question.type === "command" && ["refused", "expired", "invalid"].includes(answer.type)) pending.doubts--
    switch (answer.type) {
      case "result":
        this.#end(pending, { type: "result", result: answer.result })
        break
      case "opened":
        if (pending.session !== undefined) break
        pending.session = { name: answer.session, number: 1 }
        this.#attempt(pending)
        break
      case "expired":
        // Retry only if no attempt can have applied the command: a new session would apply it again.
        pending.session = undefined
        if (pending.doubts > 0) this.#giveUp(pending, "the session expired before the result arrived")
        else this.#attempt(pending)
        break
      case "invalid":
        this.#giveUp(pending, answer.reason)
        break
      case "refused":
      case "undecided":
        if (answer.id === pending.latest?.id) this.#redirect(pending, answer.leader)
    }
  }

  #kind({ call }: Pending): "query" | "command" {
    return isQuery(this.#machine, call[0]) ? "query" : "command"
  }

  #startWaiting(): void {
    for (const pending of this.#waiting) {
      if (this.#active.size >= active_max) return
      this.#waiting.delete(pending)
      this.#active.add(pending)
      if (this.#kind(pending) === "command") pending.session = this.#idleSessions.pop()
      if (pending.session) pending.session.number++
      this.#attempt(pending)
    }
  }

  #question(pending: Pending): Question {
    const { call, session } = pending
    if (this.#kind(pending) === "query") return { type: "query", call }
    return session ? { type: "command", session: session.name, number: session.number, call } : { type: "open" }
  }

  #attempt(pending: Pending): void {
    const id = ++this.#attemptCount
    const to = this.#targets[this.#kind(pending)]
    const question = this.#question(pending)
    if (question.type === "command") pending.doubts++
    pending.latest = { id, to }
    pending.attempts.set(id, question)
    this.#byAttempt.set(id, pending)
    this.#platform.send(to, { ...question, id })
    this.#retry(pending, attempt_ms, none)
  }

  /**
   * Retries at the leader that a reply names. Members can name each other for a while, so only the first two redirects
   * are followed at once.
   */
  #redirect(pending: Pending, leader: MemberId): void {
    const isHint = this.#members.includes(leader) && leader !== pending.latest?.to
    this.#retry(pending, isHint && pending.redirects++ < 2 ? 0 : pause_ms, isHint ? leader : none)
  }

  #retry(pending: Pending, delay_ms: number, leader: MemberId): void {
    pending.cancelRetry()
    pending.cancelRetry = this.#platform.after(delay_ms, () => {
      const kind = this.#kind(pending)
      const tried = this.#targets[kind]
      const next = this.#members[(this.#members.indexOf(tried) + 1) % this.#members.length] ?? tried
      // Another call may already have switched to the next member.
      if (leader !== none) this.#targets[kind] = leader
      else if (tried === pending.latest?.to) this.#targets[kind] = next
      this.#attempt(pending)
    })
  }

  #giveUp(pending: Pending, reason: string): void {
    this.#end(pending, { type: pending.doubts > 0 ? "unknown" : "not applied", reason })
  }

  #end(pending: Pending, outcome: CallOutcome): void {
    if (!this.#active.delete(pending) && !this.#waiting.delete(pending)) return
    pending.cancelRetry()
    pending.cancelDeadline()
    for (const id of pending.attempts.keys()) this.#byAttempt.delete(id)
    if (pending.session) this.#idleSessions.push(pending.session)
    this.#startWaiting()
    pending.done(outcome)
  }
}
