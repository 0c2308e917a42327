import * as Result from "effect/Result"
import { type Answer, rpcError } from "../../core/errors.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { sizeOf } from "../../core/store/size.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { Work } from "../../core/work.ts"
import type { RequestOutcome } from "../protocol/envelope.ts"
import type { ControlContext } from "./controlapi/context.ts"
import { executeRequest } from "./controlapi/handle-request.ts"
import type { ControlRequest } from "./controlapi/request.ts"
import { guardRequest } from "./failed-assertions.ts"
import type { ManagerInput, ManagerOutput } from "./io.ts"

/** Where a request came from: this manager's own clients, or another manager that forwarded it. */
export type RequestOrigin =
  /** `streams` means that the client accepts a list as a Listing, which is rendered while it is sent. */
  | { readonly type: "client"; readonly number: number; readonly streams?: boolean }
  | { readonly type: "manager"; readonly nodeId: string }

/** A request that has no answer yet. */
export interface PendingRequest {
  /** An ID that is unique for ever: the ID of the process that received it, and a number. */
  readonly id: string
  readonly origin: RequestOrigin
  readonly request: ControlRequest
  /** When the request times out. */
  readonly deadline: number
}

/**
 * A request of this manager's own client. `process` is the ID of this manager's process, and `extra_ms` is added to the
 * timeout.
 */
export const clientRequest = (
  now: Instant,
  process: string,
  { number, request, streams }: Omit<Extract<ManagerInput, { readonly type: "request" }>, "type">,
  extra_ms: Millis = 0,
): PendingRequest => ({
  id: `${process}.${number}`,
  origin: { type: "client", number, ...(streams && { streams }) },
  request,
  deadline: now + limits.requestTimeout_ms + extra_ms,
})

export const forwardedRequest = (
  now: Instant,
  nodeId: string,
  { id, request }: { readonly id: string; readonly request: ControlRequest },
): PendingRequest => ({ id, origin: { type: "manager", nodeId }, request, deadline: now + limits.requestTimeout_ms })

/** The error when a snapshot covers the entry's index, so that it is unknown whether the entry was committed. */
export const outcomeUnknown = rpcError(
  "Unknown",
  "the leader changed during the request, so its outcome is unknown: check before you retry",
)

export const tooBusy = rpcError("Unavailable", "too many requests are waiting")

/** The reply to a client here, or to the manager that forwarded the request. */
export const replyTo = (pending: PendingRequest, answer: Answer<unknown>): ManagerOutput =>
  pending.origin.type === "client"
    ? { type: "reply", number: pending.origin.number, answer }
    : forwardedOutcome(pending, pending.origin.nodeId, { type: "answered", answer: withinLink(answer) })

/**
 * Replaces an answer that is too large with an error. A link drops oversized messages, so the client would otherwise
 * only see a timeout.
 */
const withinLink = (answer: Answer<unknown>): Answer<unknown> =>
  Result.isSuccess(answer) && sizeOf(answer.success) > limits.forwardedAnswerBytes
    ? Result.fail(answerTooLarge)
    : answer

const answerTooLarge = rpcError(
  "ResourceExhausted",
  `the answer has more than ${limits.forwardedAnswerBytes / 1024 / 1024} MiB, too much to forward: send the request to the leader, or use a filter`,
)

/** The reply to the manager that forwarded the request. */
export const forwardedOutcome = ({ id }: PendingRequest, manager: string, outcome: RequestOutcome): ManagerOutput => ({
  type: "send",
  to: manager,
  envelope: { kind: "forwarded", id, outcome },
})

/** A FIFO queue of requests, bounded in number and in bytes. */
export class RequestQueue {
  readonly #waiting = new Map<string, { readonly pending: PendingRequest; readonly bytes: number }>()
  #bytes = 0

  get length(): number {
    return this.#waiting.size
  }

  /** Adds a request at the end. False when the queue is full; a single request of any size has room. */
  add(pending: PendingRequest, bytes_max: number): boolean {
    const bytes = sizeOf(pending.request)
    const isFull = this.length >= limits.queuedRequests || this.#bytes + bytes > bytes_max
    if (isFull && this.length > 0) return false
    this.#waiting.set(pending.id, { pending, bytes })
    this.#bytes += bytes
    return true
  }

  /** Takes the first request. */
  take(): PendingRequest | undefined {
    for (const [id, { pending, bytes }] of this.#waiting) {
      this.#waiting.delete(id)
      this.#bytes -= bytes
      return pending
    }
    return undefined
  }

  takeAll(): ReadonlyArray<PendingRequest> {
    const all = Array.from(this.#waiting.values(), ({ pending }) => pending)
    this.#waiting.clear()
    this.#bytes = 0
    return all
  }
}

/*
 * Request deduplication: a manager that forwards a request sends it again until it is answered, perhaps to the next
 * leader. So the answer to a forwarded request is committed with its changes, under the request's ID.
 */

/**
 * Executes a request or, if an earlier leader has committed it, returns its recorded answer. A refused request leaves
 * no change.
 */
export function* executeOnce(context: ControlContext, { id, origin, request }: PendingRequest): Work<Answer<unknown>> {
  const { tx } = context
  const record = tx.get("requests", id)
  if (record) return Result.succeed(record.Body)
  const savepoint = tx.savepoint()
  const result = yield* guardRequest(tx, request, executeRequest(context, request))
  if (Result.isFailure(result)) tx.rollback(savepoint)
  else if (origin.type === "manager" && tx.steps.length > savepoint.steps) {
    tx.create("requests", { ID: id, Body: result.success })
  }
  return result
}

/**
 * The number of refusals to remember. It is more than a leader refuses within the time in which a request is repeated,
 * unless it is flooded.
 */
const refusals_max = 1_000

/**
 * A leader's latest refusals of forwarded requests. A refusal writes no record. Without this, a late copy of the
 * request could succeed after its client was told that it had failed.
 */
export class Refusals {
  readonly #answers = new Map<string, Answer<unknown>>()

  get({ id }: PendingRequest): Answer<unknown> | undefined {
    return this.#answers.get(id)
  }

  note({ id, origin }: PendingRequest, answer: Answer<unknown>): void {
    if (origin.type !== "manager" || Result.isSuccess(answer)) return
    this.#answers.set(id, answer)
    const [oldest = ""] = this.#answers.keys()
    if (this.#answers.size > refusals_max) this.#answers.delete(oldest)
  }
}

/** Deletes the records of requests that can no longer be retried. The table is in order of creation. */
export function deleteExpiredRecords(tx: Transaction): void {
  for (const record of tx.all("requests")) {
    if (tx.steadyTime - createdAt(record) < limits.requestRecord_ms) return
    tx.delete("requests", record.ID)
  }
}
