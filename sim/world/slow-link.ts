import type { Envelope } from "../../nodes/protocol/envelope.ts"
import { sizeOfEnvelope } from "../../nodes/transport/codec/refusal.ts"
import { Outbox } from "../../nodes/transport/connection/outbox.ts"
import { wireLimits } from "../../nodes/transport/limits.ts"
import type { EventQueue } from "../time/event-queue.ts"

interface Body {
  readonly length: number
  readonly deliver: () => void
}

/** One direction of a link with a bandwidth. Its envelopes wait in a real link's queues, and are not compressed. */
export class SlowLink {
  readonly #queue: EventQueue
  readonly #bandwidth: () => number | undefined
  readonly #outbox: Outbox<Body>
  /** When the last piece has left. Unlike the clock, this time has fractions of a millisecond. */
  #freeAt = 0
  #isBusy = false

  /** `bandwidth`: in bits per second, at present. */
  constructor(queue: EventQueue, bandwidth: () => number | undefined) {
    this.#queue = queue
    this.#bandwidth = bandwidth
    this.#outbox = new Outbox(() => queue.now)
  }

  get isBusy(): boolean {
    return this.#isBusy
  }

  /** Queues an envelope, and calls `deliver` when its last byte has left. Returns its size, or 0 if it is left out. */
  send(envelope: Envelope, deliver: () => void): number {
    if (this.#outbox.repeats(envelope)) return 0
    const length = sizeOfEnvelope(envelope)
    if (!this.#outbox.push(envelope, { length, deliver })) return 0
    if (!this.#isBusy) this.#sendPiece()
    return length
  }

  #sendPiece(): void {
    const piece = this.#outbox.nextUrgent() ?? this.#outbox.next(wireLimits.part_bytes_min)
    this.#isBusy = piece !== undefined
    if (piece === undefined) return

    const span_ms = (8_000 * (piece.to - piece.from)) / (this.#bandwidth() ?? Number.POSITIVE_INFINITY)
    this.#freeAt = Math.max(this.#freeAt, this.#queue.now) + span_ms
    this.#queue.at(Math.floor(this.#freeAt), () => {
      piece.arrived?.()
      if (piece.to === piece.body.length) piece.body.deliver()
      this.#sendPiece()
    })
  }
}
