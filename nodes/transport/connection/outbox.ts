import type { Envelope } from "../../protocol/envelope.ts"
import { wireLimits } from "../limits.ts"
import { classOf, repetitionKey, type TrafficClass } from "./traffic-classes.ts"

/** The bytes of an envelope's body from `from` up to `to`. */
export interface Piece<Body> {
  readonly body: Body
  readonly trafficClass: TrafficClass
  readonly from: number
  readonly to: number
  /**
   * Call this when the piece has reached the peer. Only the last piece of a large envelope that may be repeated has it.
   */
  readonly arrived?: () => void
}

interface Waiting<Body> {
  readonly body: Body
  readonly key: string | undefined
  readonly queuedAt: number
  sent: number
}

const turns = ["control", "entries", "bulk", "streams", "content"] as const

/**
 * What waits to be sent on a real or a simulated link. The classes of envelopes and the streams take turns, piece by piece.
 *
 * Senders repeat a message until it is answered, and do not know how slow the link is. So a repetition is left out while
 * its original waits. For a large one, that lasts until it has arrived, and then three times as long again, because
 * the peer may have to pass it on to two followers over the same uplink before it can answer.
 */
export class Outbox<Body extends { readonly length: number }> {
  readonly #now: () => number
  readonly #classOf: typeof classOf
  readonly #queues: Readonly<Record<TrafficClass, Queue<Body>>> = {
    urgent: new Queue(wireLimits.queue_bytes),
    control: new Queue(wireLimits.queue_bytes),
    entries: new Queue(wireLimits.queue_bytes),
    bulk: new Queue(wireLimits.queue_bytes),
    content: new Queue(wireLimits.contentQueue_bytes),
  }
  readonly #underWay = new Set<string>()
  /** When envelopes that have arrived may be repeated, in the order of their arrival. */
  readonly #repeatableAt = new Map<string, number>()
  #turn = 0

  constructor(now: () => number, classify: typeof classOf = classOf) {
    this.#now = now
    this.#classOf = classify
  }

  get bytes(): number {
    return Object.values(this.#queues).reduce((sum, queue) => sum + queue.bytes, 0)
  }

  get length(): number {
    return Object.values(this.#queues).reduce((sum, queue) => sum + queue.length, 0)
  }

  /** Whether the envelope is to be left out, because it repeats one that cannot have been answered yet. */
  repeats(envelope: Envelope): boolean {
    if (this.#underWay.size + this.#repeatableAt.size === 0) return false
    const now = this.#now()
    for (const [key, at] of this.#repeatableAt) {
      if (at > now) break
      this.#repeatableAt.delete(key)
    }
    const key = repetitionKey(envelope)
    return key !== undefined && (this.#underWay.has(key) || (this.#repeatableAt.get(key) ?? now) > now)
  }

  /** Queues an envelope. Returns false if its queue is full. */
  push(envelope: Envelope, body: Body): boolean {
    const key = repetitionKey(envelope)
    const queue = this.#queues[this.#classOf(envelope, body.length)]
    if (!queue.push({ body, key, queuedAt: this.#now(), sent: 0 })) return false
    if (key !== undefined) this.#underWay.add(key)
    return true
  }

  /** Takes the next urgent envelope, whole. Undefined if none waits. */
  nextUrgent(): Piece<Body> | undefined {
    return this.#take("urgent", Number.POSITIVE_INFINITY)
  }

  /** A piece of the class whose turn it is, or what `streams` returns in their turn. */
  next<Frame = never>(bytes_max: number, streams?: () => Frame | undefined): Piece<Body> | Frame | undefined {
    for (let tries = 0; tries < turns.length; tries++) {
      const turn = turns[this.#turn] ?? "streams"
      this.#turn = (this.#turn + 1) % turns.length
      const next = turn === "streams" ? streams?.() : this.#take(turn, bytes_max)
      if (next !== undefined) return next
    }
    this.#turn = 0
    return undefined
  }

  #take(trafficClass: TrafficClass, bytes_max: number): Piece<Body> | undefined {
    const queue = this.#queues[trafficClass]
    const { first } = queue
    if (first === undefined) return undefined
    const { body, key, queuedAt, sent: from } = first
    first.sent = Math.min(from + bytes_max, body.length)
    const piece = { body, trafficClass, from, to: first.sent }
    if (first.sent < body.length) return piece

    queue.shift()
    if (key === undefined) return piece
    if (body.length > wireLimits.part_bytes_min) return { ...piece, arrived: () => this.#arrived(key, queuedAt) }
    this.#underWay.delete(key)
    return piece
  }

  #arrived(key: string, queuedAt: number): void {
    const now = this.#now()
    this.#underWay.delete(key)
    this.#repeatableAt.delete(key)
    this.#repeatableAt.set(key, now + Math.min(3 * (now - queuedAt), wireLimits.repetitionDelay_ms_max))
  }
}

/** A queue that is limited in number and bytes. A single envelope may be larger than the limit. */
class Queue<Body extends { readonly length: number }> {
  readonly #bytes_max: number
  readonly #waiting: Array<Waiting<Body>> = []
  bytes = 0

  constructor(bytes_max: number) {
    this.#bytes_max = bytes_max
  }

  get length(): number {
    return this.#waiting.length
  }

  get first(): Waiting<Body> | undefined {
    return this.#waiting[0]
  }

  push(waiting: Waiting<Body>): boolean {
    const bytes = this.bytes + waiting.body.length
    if (this.length > 0 && (this.length >= wireLimits.queue_messages || bytes > this.#bytes_max)) return false
    this.#waiting.push(waiting)
    this.bytes = bytes
    return true
  }

  shift(): void {
    this.bytes -= this.#waiting.shift()?.body.length ?? 0
  }
}
