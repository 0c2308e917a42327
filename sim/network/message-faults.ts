import type { Millis } from "../../core/instant.ts"
import type { Random } from "../../core/random.ts"
import type { EventQueue } from "../time/event-queue.ts"

export const messageEffects = ["drop", "delay", "duplicate", "replay"] as const

/** A fault of single messages. */
export interface MessageFault {
  /**
   * The type of Raft message that the fault hits, or "any". In a cluster it can also be "request", for joins, renewals
   * and forwarded requests.
   */
  readonly message: string
  /**
   * What happens to the messages. With `replay`, an old request arrives again before a new one, and an old reply as
   * soon as a new request is sent.
   */
  readonly effect: (typeof messageEffects)[number]
  /** The fault ends after it has hit this many messages. */
  readonly count: number
  /** The probability that the fault hits each matching message. Default: 1. */
  readonly share?: number
  /** The longest time by which a delayed message or a duplicate is late. Default: a second. */
  readonly late_ms?: Millis
}

export function describeMessageFault({ message, effect, count, share = 1, late_ms = 1_000 }: MessageFault): string {
  const what = {
    drop: "are lost",
    delay: `are up to ${late_ms} ms late`,
    duplicate: `arrive again up to ${late_ms} ms later`,
    replay: "are preceded by an old one",
  }[effect]
  return `${Math.round(share * 100)} % of ${message === "any" ? "Raft's" : message} messages ${what} (at most ${count})`
}

interface ActiveFault extends MessageFault {
  left: number
  /** For `replay`: how to send the earlier messages again, by receiver and type. */
  readonly earlier: Map<string, Array<() => void>>
}

/** The faults of single messages in one network. A message that is held back also reaches a receiver that has restarted. */
export class MessageFaults<Message> {
  /** A message's type, or undefined for messages that these faults leave alone. */
  typeOf: (message: Message) => string | undefined = () => undefined
  readonly #queue: EventQueue
  readonly #random: Random
  #faults: Array<ActiveFault> = []

  constructor(queue: EventQueue, random: Random) {
    this.#queue = queue
    this.#random = random
  }

  get isEmpty(): boolean {
    return this.#faults.length === 0
  }

  /** Runs `act`. If that adds a fault, returns a function that says whether the fault has hit a message. */
  watchAdded(act: () => void): (() => boolean) | undefined {
    const before = this.#faults.at(-1)
    act()
    const added = this.#faults.at(-1)
    return added === undefined || added === before ? undefined : () => added.left < added.count
  }

  add(fault: MessageFault): void {
    this.#faults.push({ ...fault, left: fault.count, earlier: new Map() })
  }

  /** Ends the faults. Messages that they still hold are lost. */
  clear(): void {
    this.#faults = []
  }

  /** Calls `send` as often and as late as the faults decide. */
  pass(from: string, to: string, message: Message, send: () => void): void {
    const type = this.typeOf(message)
    const faults = this.#faults
    for (const fault of faults) {
      if (type === undefined || fault.left <= 0) continue
      if (fault.effect === "replay") {
        if (!type.endsWith("-reply")) {
          this.#replay(fault, `${to} ${type}`)
          this.#replay(fault, `${from} ${type}-reply`)
        }
        if (matches(fault, type)) remember(fault, `${to} ${type}`, send)
        continue
      }
      if (!matches(fault, type) || !this.#random.chance(fault.share ?? 1)) continue
      fault.left--
      if (fault.effect === "drop") return
      this.#queue.after(this.#random.range(0, fault.late_ms ?? 1_000), () => {
        if (this.#faults === faults) send()
      })
      if (fault.effect === "delay") return
    }
    send()
  }

  #replay(fault: ActiveFault, key: string): void {
    const earlier = fault.earlier.get(key)
    if (earlier === undefined || fault.left <= 0 || !this.#random.chance(fault.share ?? 1)) return
    fault.left--
    this.#random.pick(this.#random.chance(0.5) ? earlier : earlier.slice(-3))?.()
  }
}

const matches = ({ message }: MessageFault, type: string): boolean =>
  message === type || (message === "any" && type !== "request")

function remember({ earlier }: ActiveFault, key: string, send: () => void): void {
  const list = earlier.get(key) ?? []
  list.push(send)
  earlier.set(key, list)
}
