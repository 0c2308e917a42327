import type { Millis } from "../../../core/instant.ts"

/** The way of a message, from its sending until the receiver's code gets it. */
export interface Trip {
  readonly sentAt: Millis
  readAt?: Millis
}

/** A request or a plain message, and its first reply. */
export interface Exchange {
  readonly from: string
  /** The sender's process ID, which is new at each boot. */
  readonly pid: number
  readonly to: string
  /** Describes the request. Only a report calls this, because it may parse a whole connection. */
  readonly describe: () => string
  readonly request: Trip
  reply?: Trip
}

/**
 * How long an exchange's request or reply has been on its way by `now`, whichever is longer. The time between the two,
 * such as a wait for a lock, does not count.
 */
export function delayOf({ request, reply = request }: Exchange, now: Millis): Millis {
  return Math.max((request.readAt ?? now) - request.sentAt, (reply.readAt ?? now) - reply.sentAt)
}

/** Keeps the exchanges of a run that were slower than a healthy link, or are still on their way. */
export class Traffic {
  readonly #kept = new Set<Exchange>()
  readonly #clock: { readonly now: Millis }
  readonly #healthy_ms: Millis

  constructor(clock: { readonly now: Millis }, healthy_ms: Millis) {
    this.#clock = clock
    this.#healthy_ms = healthy_ms
  }

  /** The exchanges that were slow or lost, in the order in which they were sent. */
  get stalled(): ReadonlyArray<Exchange> {
    const late = [...this.#kept].filter((exchange) => this.#isLate(exchange))
    return late.sort((a, b) => a.request.sentAt - b.request.sentAt)
  }

  noteSent(
    { id: from, pid }: { readonly id: string; readonly pid: number },
    to: string,
    describe: () => string,
  ): Exchange {
    const exchange = { from, pid, to, describe, request: { sentAt: this.#clock.now } }
    this.#kept.add(exchange)
    return exchange
  }

  noteReplied(exchange: Exchange): void {
    exchange.reply ??= { sentAt: this.#clock.now }
    this.#kept.add(exchange)
  }

  noteRead(exchange: Exchange, which: "request" | "reply"): void {
    const trip = exchange[which]
    if (trip === undefined || trip.readAt !== undefined) return
    trip.readAt = this.#clock.now
    if (!this.#isLate(exchange)) this.#kept.delete(exchange)
  }

  #isLate(exchange: Exchange): boolean {
    return delayOf(exchange, this.#clock.now) > this.#healthy_ms
  }
}
