import * as Result from "effect/Result"
import { type Answer, deadlineExceeded, noLeader } from "../../core/errors.ts"
import { earliest, type Instant, type Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { Applied } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import { sizeOf } from "../../core/store/size.ts"
import { Timers } from "../../core/timers.ts"
import type { RequestOutcome } from "../protocol/envelope.ts"
import type { ManagerOutput } from "./io.ts"
import { readerOf } from "./reads.ts"
import { type PendingRequest, tooBusy } from "./requests.ts"

/** How long a forwarded request waits for an answer before it is sent again. */
const resend_ms = 2_000

/**
 * How long to wait after a leader could not take a request. Large ones wait longer, or they would flood a leader whose
 * queue is full.
 */
const busy_ms = (bytes: number): Millis => Math.min(resend_ms, Math.max(100, Math.floor(bytes / 1_000)))

/** The share by which reads may exceed the limits of the queue. */
const readReserve = 0.01

interface Waiting {
  readonly number: number
  readonly pending: PendingRequest
  /** The request's size, as counted by sizeOf(). */
  readonly bytes: number
}

/**
 * Forwards the requests of this manager's clients to the leader, and retries until they are answered. Retries are safe:
 * see executeOnce in requests.ts. Without a leader, requests wait for a few seconds. The bytes in flight are limited,
 * because on a slow link more would not arrive before they are resent.
 */
export class RequestForwarder {
  /** The waiting requests in order of arrival, which is mostly the order of their deadlines. */
  readonly #waiting = new Map<string, Waiting>()
  #waitingBytes = 0
  /** Requests that were not sent to the present leader. */
  readonly #unsent = new Map<string, Waiting>()
  #unsentBytes = 0
  /** When to resend the requests that were sent. */
  #resends = new Timers()
  #leader: string | undefined
  #leaderlessSince: Instant | undefined
  readonly #extra_ms: () => Millis

  /** `extra_ms` returns how much longer than usual to wait for a leader. */
  constructor(now: Instant, extra_ms: () => Millis = () => 0) {
    this.#extra_ms = extra_ms
    this.#leaderlessSince = now
  }

  /** Sets the leader's node ID, which is undefined while none is known. */
  setLeader(now: Instant, leader: string | undefined): ReadonlyArray<ManagerOutput> {
    this.#leaderlessSince = leader === undefined ? (this.#leaderlessSince ?? now) : undefined
    if (leader === this.#leader) return []
    this.#leader = leader
    this.#resends = new Timers()
    this.#unsent.clear()
    for (const [id, waiting] of this.#waiting) this.#unsent.set(id, waiting)
    this.#unsentBytes = this.#waitingBytes
    return this.#sendMore(now)
  }

  /**
   * Notes that the process was blocked, as when it loads its store. That time does not count towards the wait for a
   * leader.
   */
  wasBusy(ms: Millis): void {
    if (this.#leaderlessSince !== undefined) this.#leaderlessSince += ms
  }

  /** Removes and returns all requests, because this manager now leads. */
  takeAll(): ReadonlyArray<PendingRequest> {
    const requests = this.take(() => true)
    this.#leader = undefined
    this.#leaderlessSince = undefined
    return requests
  }

  /** Removes and returns the requests that need not be forwarded after all. */
  take(isWanted: (pending: PendingRequest) => boolean): ReadonlyArray<PendingRequest> {
    const taken = [...this.#waiting.values()].filter(({ pending }) => isWanted(pending))
    for (const waiting of taken) this.#forget(waiting)
    return taken.map(({ pending }) => pending)
  }

  forward(
    now: Instant,
    number: number,
    pending: PendingRequest,
    bytes_max = limits.queuedRequestBytes,
  ): ReadonlyArray<ManagerOutput> {
    const bytes = sizeOf(pending.request)
    // Reads get a reserve and bypass the queue. The writes before them may wait for a disk that hangs, which is just
    // when operators need their reads.
    const isRead = readerOf(pending.request) !== undefined
    const share = isRead ? 1 + readReserve : 1
    const isFull = this.#waiting.size >= share * limits.queuedRequests || this.#waitingBytes + bytes > share * bytes_max
    const error = this.#hasNoLeader(now) ? noLeader : isFull && this.#waiting.size > 0 ? tooBusy : undefined
    if (error !== undefined) return [{ type: "reply", number, answer: Result.fail(error) }]
    const waiting: Waiting = { number, pending, bytes }
    this.#waiting.set(pending.id, waiting)
    this.#waitingBytes += bytes
    if (this.#leader !== undefined && isRead) return [this.#send(now, waiting, this.#leader)]
    this.#unsent.set(pending.id, waiting)
    this.#unsentBytes += bytes
    return this.#sendMore(now)
  }

  receive(now: Instant, from: string, id: string, outcome: RequestOutcome): ReadonlyArray<ManagerOutput> {
    const waiting = this.#waiting.get(id)
    if (waiting === undefined) return []
    if (outcome.type === "answered") return [this.#answer(waiting, outcome.answer), ...this.#sendMore(now)]
    if (from === this.#leader && !this.#unsent.has(id)) this.#resends.set(id, now + busy_ms(waiting.bytes))
    return []
  }

  /** Looks in an applied entry for the answers to waiting requests, whoever led when it was proposed. */
  applied(now: Instant, changes: ReadonlyArray<Applied>): ReadonlyArray<ManagerOutput> {
    if (this.#waiting.size === 0) return []
    const outputs: Array<ManagerOutput> = []
    for (const change of changes) {
      if (change.table !== "requests" || change.after === undefined) continue
      const waiting = this.#waiting.get(change.id)
      if (waiting) outputs.push(this.#answer(waiting, Result.succeed(change.after.Body)))
    }
    return outputs.length === 0 ? outputs : [...outputs, ...this.#sendMore(now)]
  }

  /** Looks for answers in the store after it was replaced by a snapshot. */
  restored(now: Instant, store: Reader): ReadonlyArray<ManagerOutput> {
    const outputs = [...this.#waiting.values()].flatMap((waiting) => {
      const record = store.get("requests", waiting.pending.id)
      return record ? [this.#answer(waiting, Result.succeed(record.Body))] : []
    })
    return [...outputs, ...this.#sendMore(now)]
  }

  wake(now: Instant): ReadonlyArray<ManagerOutput> {
    const outputs: Array<ManagerOutput> = []
    const hasNoLeader = this.#hasNoLeader(now)
    for (const waiting of [...this.#waiting.values()]) {
      if (now >= waiting.pending.deadline) outputs.push(this.#answer(waiting, Result.fail(deadlineExceeded)))
      else if (hasNoLeader) outputs.push(this.#answer(waiting, Result.fail(noLeader)))
      else break
    }
    for (const id of this.#resends.due(now)) {
      const waiting = this.#waiting.get(id)
      if (waiting && this.#leader !== undefined) outputs.push(this.#send(now, waiting, this.#leader))
    }
    return [...outputs, ...this.#sendMore(now)]
  }

  nextWake(): Instant | undefined {
    const [first] = this.#waiting.values()
    if (first === undefined) return undefined
    const next = earliest(first.pending.deadline, this.#resends.next())
    if (this.#leaderlessSince === undefined) return next
    return earliest(next, this.#leaderlessSince + this.#leaderless_ms)
  }

  get #leaderless_ms(): Millis {
    return limits.leaderlessTimeout_ms + this.#extra_ms()
  }

  #hasNoLeader(now: Instant): boolean {
    return this.#leaderlessSince !== undefined && now - this.#leaderlessSince >= this.#leaderless_ms
  }

  /** Sends unsent requests, up to the limit on bytes in flight. A single request of any size is allowed. */
  #sendMore(now: Instant): ReadonlyArray<ManagerOutput> {
    const outputs: Array<ManagerOutput> = []
    if (this.#leader === undefined) return outputs
    for (const [id, waiting] of this.#unsent) {
      const sent = this.#waitingBytes - this.#unsentBytes
      if (sent > 0 && sent + waiting.bytes > limits.forwardedBytes) break
      this.#unsent.delete(id)
      this.#unsentBytes -= waiting.bytes
      outputs.push(this.#send(now, waiting, this.#leader))
    }
    return outputs
  }

  #send(now: Instant, { pending }: Waiting, leader: string): ManagerOutput {
    const { id, request } = pending
    this.#resends.set(id, now + resend_ms)
    return { type: "send", to: leader, envelope: { kind: "forward", id, request } }
  }

  #answer(waiting: Waiting, answer: Answer<unknown>): ManagerOutput {
    this.#forget(waiting)
    return { type: "reply", number: waiting.number, answer }
  }

  #forget({ pending, bytes }: Waiting): void {
    this.#waiting.delete(pending.id)
    this.#waitingBytes -= bytes
    if (this.#unsent.delete(pending.id)) this.#unsentBytes -= bytes
    this.#resends.clear(pending.id)
  }
}
