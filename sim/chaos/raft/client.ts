import type { Random } from "../../../core/random.ts"
import { type MemberId, none } from "../../../raft/index.ts"
import type { Network } from "../../network/network.ts"
import type { EventQueue, ScheduledEvent } from "../../time/event-queue.ts"
import type { Action, ClientHistory, ClientId, Key, Result, Value } from "./history.ts"
import type { Command } from "./registers.ts"
import { type Answer, type ClientMessage, serverEndpoint } from "./server.ts"

/** Behaviour of one client, as part of the plan. */
export interface ClientPlan {
  readonly id: ClientId
  /**
   * Whether the client repeats a write, under the same number, until it is answered. If not, it gives up, and the
   * outcome is unknown. Reads are always repeated.
   */
  readonly persistent: boolean
  readonly patience_ms: number
  readonly think_ms_max: number
  /** How often the client reads, relative to `writes` and `swaps` (compare-and-sets). */
  readonly reads: number
  readonly writes: number
  readonly swaps: number
  readonly keys: number
  /** Whether the client sends requests to any member rather than the leader. */
  readonly asksAnyMember: boolean
}

export interface ClientParts {
  readonly plan: ClientPlan
  readonly members: ReadonlyArray<MemberId>
  readonly random: Random
  readonly queue: EventQueue
  readonly network: Network<ClientMessage>
  readonly history: ClientHistory
  /** Receives each call, end and loss. */
  readonly observe?: (client: ClientId, what: string, place: number) => void
}

interface Pending {
  readonly place: number
  readonly command: Command
  /** Unanswered requests for this action, including those that timed out. */
  readonly sent: Set<number>
  timeout: ScheduledEvent | undefined
}

/** A client that reads and writes shared registers, one action at a time. It finds the leader through refusals. */
export class Client {
  readonly parts: ClientParts
  protected pending: Pending | undefined
  readonly #seen = new Map<Key, Value>()
  #leader: MemberId | typeof none = none
  /** Next member to ask while the leader is unknown. */
  #turn: number
  #number = 0
  #request = 0
  #stopped = false

  constructor(parts: ClientParts) {
    this.parts = parts
    const { network, plan, random, members } = parts
    this.#turn = random.int(members.length)
    network.attach(`client-${plan.id}`, (_, letter) => {
      if (letter.type === "answer") this.#receive(letter.from, letter.answer)
    })
  }

  /** Whether no action is in progress. */
  get idle(): boolean {
    return this.pending === undefined
  }

  start(): void {
    this.#think()
  }

  /** Finishes the present action and starts no others. */
  stop(): void {
    this.#stopped = true
  }

  /** Reads once more, after stop(). */
  readOnce(key: Key): void {
    this.#begin(key, { type: "read" })
  }

  /** Gives up an action; its outcome stays unknown. */
  protected giveUp(place: number): void {
    this.parts.observe?.(this.parts.plan.id, "gives up", place)
    this.#close()
  }

  #think(): void {
    const { queue, random, plan } = this.parts
    queue.after(random.range(0, plan.think_ms_max), () => {
      if (!this.#stopped) this.#begin(random.range(1, plan.keys), this.#draw())
    })
  }

  #draw(): (key: Key) => Action {
    const { random, plan } = this.parts
    const { id, reads, writes, swaps } = plan
    const drawn = random.int(reads + writes + swaps)
    if (drawn < reads) return () => ({ type: "read" })
    const value = id * 1_000_000 + this.#number + 1
    if (drawn < reads + writes) return () => ({ type: "write", value })
    return (key) => ({ type: "cas", expected: this.#seen.get(key) ?? 0, value })
  }

  #begin(key: Key, draw: Action | ((key: Key) => Action)): void {
    const { history, plan, observe } = this.parts
    const action = typeof draw === "function" ? draw(key) : draw
    const number = ++this.#number
    const place = history.call(plan.id, key, action)
    const command = { client: plan.id, number: plan.persistent ? number : 0, key, action }
    this.pending = { place, command, sent: new Set(), timeout: undefined }
    observe?.(plan.id, "asks for", place)
    this.#send(this.pending)
  }

  #send(pending: Pending): void {
    const { network, queue, plan, members, random } = this.parts
    const next = () => members[this.#turn++ % members.length]
    // Once stopped, the client asks the leader, so that a random choice does not delay the answer.
    const asksAnyMember = plan.asksAnyMember && !this.#stopped
    const to = (asksAnyMember ? random.pick(members) : this.#leader === none ? next() : this.#leader) ?? none
    const id = ++this.#request
    pending.sent.add(id)
    const request = { id, command: pending.command }
    network.send(`client-${plan.id}`, serverEndpoint(to), { type: "request", request })
    pending.timeout = queue.after(plan.patience_ms, () => this.#waitedInVain(pending))
  }

  #waitedInVain(pending: Pending): void {
    this.#leader = none
    // Reads have no effect and can always be repeated.
    if (this.parts.plan.persistent || pending.command.action.type === "read") this.#send(pending)
    else this.giveUp(pending.place)
  }

  #receive(from: MemberId, answer: Answer): void {
    const { pending } = this
    if (pending?.sent.has(answer.id) !== true) return
    if (answer.outcome === "done") {
      this.#leader = from
      this.#end(pending, answer.result)
      return
    }
    pending.sent.delete(answer.id)
    // Ignore the refusal of an earlier request, because the latest request is still in flight.
    if (answer.id !== this.#request) return
    this.#cancel(pending)
    this.#leader = answer.leader === from ? none : answer.leader
    pending.timeout = this.parts.queue.after(this.parts.random.range(5, 50), () => this.#send(pending))
  }

  #end(pending: Pending, result: Result): void {
    const { history, observe, plan } = this.parts
    const { action, key } = pending.command
    history.end(pending.place, result)
    if (typeof result === "number") this.#seen.set(key, result)
    else if (result && action.type !== "read") this.#seen.set(key, action.value)
    observe?.(plan.id, "gets", pending.place)
    this.#cancel(pending)
    this.#close()
  }

  #cancel({ timeout }: Pending): void {
    if (timeout !== undefined) this.parts.queue.cancel(timeout)
  }

  #close(): void {
    this.pending = undefined
    if (!this.#stopped) this.#think()
  }
}
