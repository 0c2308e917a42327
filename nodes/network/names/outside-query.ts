// The rules by which one question goes to the name servers outside the cluster. outside.ts has the sockets and timers.

import type { Reply } from "./exchange.ts"
import { resolvedStub } from "./host-resolver.ts"
import { responseCode } from "./message.ts"

/** How long a server has to answer a question or a probe, before the next one is asked too. */
const turn_ms = 1_000
/** The time after which an answer is too late. Engines wait for 4 s, and clients for 5. */
export const deadline_ms = 3_500
/** How often a silent server is asked again. */
const retry_ms = 5_000
/** The most name servers that resolv.conf(5) accepts, and that engines ask. */
const servers_max = 3

/** Whether a reply has no records. */
export const isDenial = (answer: Buffer): boolean =>
  (answer.readUInt16BE(2) & 15) !== responseCode.ok || answer.readUInt16BE(6) === 0

/** A server that has answered neither a question nor a probe in time. */
export interface Silence {
  /** The time from which the server counts as dead. Until then it may only be slow. */
  readonly deadAt: number
  /** When to query the server again. */
  readonly retryAt: number
}

/** What a query needs from its surroundings. */
export interface QueryDriver {
  /** The silent servers, which all queries share. The driver removes a server when it replies. */
  readonly silences: Map<string, Silence>
  now(): number
  /** Sends the question, and passes the reply to `hear`. */
  ask(server: string): void
  /** Sends probes, and calls `hearProbe` if one gets a reply. */
  probe(server: string): void
  /** Calls `wake` after this time, instead of at any time that was set before. */
  wakeIn(wait_ms: number): void
  end(answer: Buffer | undefined): void
}

type State =
  /** The first half of a server's turn. */
  | { readonly name: "asking"; readonly server: string }
  /** The second half, in which a probe tells a slow server from a silent one. */
  | { readonly name: "probing"; readonly server: string; readonly isUp: boolean }
  /** An answer is here, but an earlier server may still give its own. */
  | { readonly name: "holding" }
  | { readonly name: "over" }

/**
 * One question. It goes to the servers in order, and moves on after a failure, a refusal or a timeout. Later servers
 * may not know the private names of earlier ones, so a slow server is told from a dead one:
 *
 * 1. A server that is late is probed. If it replies, it keeps its turn and its rank. The next server is asked just
 *    before the deadline, and its answer is used only if the slow one gives none.
 * 2. Otherwise it is silent, and is tried last until it responds again. It still gets the names that the others deny,
 *    because it may respond only to its own.
 * 3. A silent server may still be slow, until its first question has timed out. Until then, the others cannot deny a
 *    name.
 *
 * The servers after systemd-resolved are only its stand-ins, so they are not asked at all while it replies.
 */
export class OutsideQuery {
  readonly deadline: number
  readonly #driver: QueryDriver
  readonly #servers: ReadonlyArray<string>
  /** The servers that have not failed, and so may still answer. */
  readonly #hopeful: Set<string>
  readonly #asked = new Set<string>()
  readonly #answers = new Map<string, Buffer>()
  /** The silent servers that are not due to be asked again. */
  #resting: ReadonlyArray<string> = []
  #queue: Array<string> = []
  #state: State = { name: "over" }

  constructor(servers: ReadonlyArray<string>, driver: QueryDriver) {
    this.deadline = driver.now() + deadline_ms
    this.#driver = driver
    this.#servers = servers.slice(0, servers.includes(resolvedStub) ? servers_max + 1 : servers_max)
    this.#hopeful = new Set(this.#servers)
  }

  /** Asks the first server that is not silent, and beside it the silent ones that are due. */
  start(): void {
    const now = this.#driver.now()
    for (const server of this.#servers) {
      const silence = this.#driver.silences.get(server)
      if (silence === undefined) this.#queue.push(server)
      else if (silence.deadAt <= now && now < silence.retryAt) this.#resting = [...this.#resting, server]
      else {
        this.#noteSilence(server)
        this.#ask(server)
      }
    }
    this.#queue.push(...this.#resting)
    this.#nextTurn()
  }

  hear(server: string, reply: Reply): void {
    const state = this.#state
    if (state.name === "over" || reply === "silent") return
    if (reply === "failed") this.#hopeful.delete(server)
    else this.#answers.set(server, reply)

    if (this.#answers.size > 0) this.#settle()
    else if (this.#hopeful.size === 0) this.end()
    else if (state.name !== "holding" && state.server === server) this.#nextTurn()
  }

  hearProbe(server: string): void {
    if (this.#state.name === "probing" && this.#state.server === server) this.#state = { ...this.#state, isUp: true }
  }

  wake(): void {
    const state = this.#state
    if (state.name === "holding") this.#settle()
    else if (state.name === "asking") {
      this.#state = { name: "probing", server: state.server, isUp: false }
      this.#driver.wakeIn(turn_ms / 2)
      this.#driver.probe(state.server)
    } else if (state.name === "probing") {
      const isLastTurn = this.#driver.now() + turn_ms > this.deadline
      if (!state.isUp) this.#noteSilence(state.server)
      else if (!isLastTurn || state.server === resolvedStub) this.#queue.unshift(state.server)
      this.#nextTurn()
    }
  }

  /** Ends with the answer of the earliest server that has given one. The driver calls it at the deadline. */
  end(): void {
    this.#state = { name: "over" }
    const answer = this.#best()?.answer
    this.#driver.end(answer)
    if (answer && isDenial(answer)) for (const server of this.#resting) if (!this.#asked.has(server)) this.#ask(server)
  }

  #nextTurn(): void {
    // Questions and answers are lost at times: after the last server, the first is asked again.
    if (this.#queue.length === 0) this.#queue = [...this.#hopeful]
    const server = this.#queue.shift()
    if (server === undefined) this.end()
    else {
      this.#state = { name: "asking", server }
      this.#driver.wakeIn(turn_ms / 2)
      this.#ask(server)
    }
  }

  /** Ends with the best answer, unless an earlier server may still give its own. */
  #settle(): void {
    const best = this.#best()
    if (best === undefined) return
    const earlier = this.#servers.slice(0, best.rank).filter((one) => this.#asked.has(one) && this.#hopeful.has(one))
    const wait_ms = Math.max(0, ...earlier.map((server) => this.#delayFor(server, best.answer)))
    if (wait_ms === 0) this.end()
    else {
      this.#state = { name: "holding" }
      this.#driver.wakeIn(wait_ms)
    }
  }

  #best(): { readonly rank: number; readonly answer: Buffer } | undefined {
    return this.#servers.flatMap((server, rank) => {
      const answer = this.#answers.get(server)
      return answer ? [{ rank, answer }] : []
    })[0]
  }

  /** How long a later server's answer has to wait for this server. */
  #delayFor(server: string, answer: Buffer): number {
    const silence = this.#driver.silences.get(server)
    if (silence === undefined) return deadline_ms
    return isDenial(answer) ? Math.max(0, Math.ceil(silence.deadAt - this.#driver.now())) : 0
  }

  #ask(server: string): void {
    this.#asked.add(server)
    this.#driver.ask(server)
  }

  #noteSilence(server: string): void {
    const { deadAt = this.deadline } = this.#driver.silences.get(server) ?? {}
    this.#driver.silences.set(server, { deadAt, retryAt: this.#driver.now() + retry_ms })
  }
}
