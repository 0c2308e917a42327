import { batchesOf, jsonBytes } from "../../core/batches.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { AgentMessage, AttachmentRequest, RefusedAttachment } from "../protocol/dispatcher.ts"
import { attachmentRefusal } from "./sendable.ts"
import type { AgentTiming } from "./timing.ts"

interface Batch {
  readonly number: number
  readonly put: ReadonlyArray<AttachmentRequest>
  readonly drop: ReadonlyArray<string>
  resendAt: Instant
  timeout: Millis
}

/**
 * Reports the node's standalone containers on swarm networks to the managers. It sends only differences, with one batch
 * in flight at a time.
 */
export class AttachmentReporter {
  readonly #timing: AgentTiming
  /**
   * The node's attachments, by ID. Undefined until the node has listed them, and the managers keep theirs until then.
   */
  #wanted: ReadonlyMap<string, AttachmentRequest> | undefined
  /**
   * The attachments that the managers have confirmed, by ID. The value is undefined for one that they know from an
   * earlier session, and which may be outdated.
   */
  #told = new Map<string, AttachmentRequest | undefined>()
  #isDirty = false
  #batch: Batch | undefined
  #number = 0
  readonly #refused: Array<RefusedAttachment> = []
  /** Why a container cannot be reported. That container keeps the address that it has. */
  unsent: string | undefined

  constructor(timing: AgentTiming) {
    this.#timing = timing
  }

  /** Replaces the list of attachments. */
  set(requests: ReadonlyArray<AttachmentRequest>): void {
    this.#wanted = new Map(requests.map((request) => [request.id, request]))
    this.#isDirty = true
  }

  /** Starts a new session. `known`: the IDs of the attachments that the managers have. */
  restart(known: ReadonlyArray<string>): void {
    this.#told = new Map(known.map((id) => [id, undefined]))
    this.#isDirty = true
    this.#batch = undefined
  }

  confirmed(number: number): void {
    const batch = this.#batch
    if (batch?.number !== number) return
    this.#batch = undefined
    for (const request of batch.put) this.#told.set(request.id, request)
    for (const id of batch.drop) this.#told.delete(id)
  }

  /** Returns the message that is due now, if any. `isLocal`: this node leads, so the limits of a link do not apply. */
  take(now: Instant, session: string, isLocal = false): AgentMessage | undefined {
    const isNew = this.#batch === undefined
    this.#batch ??= this.#newBatch(now, isLocal)
    const batch = this.#batch
    if (batch === undefined || (!isNew && now < batch.resendAt)) return undefined
    if (!isNew) batch.timeout = Math.min(batch.timeout * 2, this.#timing.resendMax)
    batch.resendAt = now + batch.timeout
    return { type: "attachments", session, batch: batch.number, put: batch.put, drop: batch.drop }
  }

  nextWake(): Instant | undefined {
    return this.#batch?.resendAt
  }

  /** Returns and forgets the requests that no manager on another host would accept. */
  takeRefused(): ReadonlyArray<RefusedAttachment> {
    return this.#refused.splice(0)
  }

  #isSendable(request: AttachmentRequest): boolean {
    const message = attachmentRefusal(request)
    if (message === undefined) return true
    this.#refused.push({ id: request.id, status: 400, message })
    this.unsent = `container ${request.names[0]?.slice(0, 64)}: ${message}`
    return false
  }

  #newBatch(now: Instant, isLocal: boolean): Batch | undefined {
    const wanted = this.#wanted
    if (wanted === undefined || !this.#isDirty) return undefined
    this.unsent = undefined
    const changed = [...wanted.values()].filter(
      (request) => !isSame(this.#told.get(request.id), request) && (isLocal || this.#isSendable(request)),
    )
    const [put = []] = batchesOf(changed, limits.reportBatchBytes, jsonBytes, limits.attachmentsPerBatch)
    const drop = [...this.#told.keys()].filter((id) => !wanted.has(id)).slice(0, limits.attachmentsPerNode)
    this.#isDirty = put.length < changed.length
    if (put.length + drop.length === 0) return undefined
    return { number: ++this.#number, put, drop, resendAt: now, timeout: this.#timing.resend }
  }
}

const isSame = (a: AttachmentRequest | undefined, b: AttachmentRequest): boolean =>
  a !== undefined && a.network === b.network && a.names.join("\n") === b.names.join("\n")
