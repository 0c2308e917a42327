import * as Result from "effect/Result"
import type { Answer } from "../../core/errors.ts"
import { Portion, type WorkMeter } from "../../core/portion.ts"
import type { Work } from "../../core/work.ts"
import type { ControlContext } from "./controlapi/context.ts"
import { executeRequest } from "./controlapi/handle-request.ts"
import { collectItems } from "./controlapi/listing.ts"
import { isListRequest, openList } from "./controlapi/lists.ts"
import type { ControlRequest } from "./controlapi/request.ts"
import { guardRequest } from "./failed-assertions.ts"
import type { PendingRequest } from "./requests.ts"

/**
 * Who can answer each kind of read. Nodes are read from the leader, because only it knows which managers are reachable.
 */
const readers: Partial<Record<ControlRequest["op"], "any manager" | "leader">> = {
  "node.list": "leader",
  "node.inspect": "leader",
  "service.list": "any manager",
  "service.inspect": "any manager",
  "task.list": "any manager",
  "task.inspect": "any manager",
  "network.list": "any manager",
  "network.inspect": "any manager",
  "secret.list": "any manager",
  "secret.inspect": "any manager",
  "config.list": "any manager",
  "config.inspect": "any manager",
  "volume.homes": "any manager",
  "stack.history": "any manager",
  "pull.targets": "any manager",
  "image.find": "any manager",
  why: "any manager",
  history: "any manager",
  "swarm.inspect": "any manager",
  "swarm.unlockkey": "any manager",
  "swarm.info": "any manager",
}

/** Who can answer a request. Undefined if it needs a control cycle. */
export function readerOf(request: ControlRequest): "any manager" | "leader" | undefined {
  if (request.op === "stack.history" && request.verdicts !== undefined) return "leader"
  return Object.hasOwn(readers, request.op) ? readers[request.op] : undefined
}

export interface ReadsOptions {
  readonly meter: WorkMeter
  /** The present state to read from. Undefined if this manager can no longer answer the request. */
  readonly context: (pending: PendingRequest) => ControlContext | undefined
  readonly reply: (pending: PendingRequest, answer: Answer<unknown>) => void
  /** Gives a request back that has to be answered elsewhere. */
  readonly retry: (pending: PendingRequest) => void
}

/**
 * Reads that this manager answers from its own store, outside the control cycle. Each waits until Raft's ReadIndex has
 * confirmed that the store has every write that was acknowledged before the read arrived.
 */
export class Reads {
  readonly #options: ReadsOptions
  readonly #portion: Portion
  /** IDs of all reads in progress: a manager that forwards one may send it again. */
  readonly #ids = new Set<string>()
  readonly #unconfirmed = new Set<PendingRequest>()
  readonly #confirmed: Array<PendingRequest> = []
  #answering: Work<void> | undefined

  constructor(options: ReadsOptions) {
    this.#options = options
    this.#portion = new Portion(options.meter)
  }

  /** Whether reads wait for the next `wake`. */
  get isBehind(): boolean {
    return this.#portion.isUsedUp
  }

  has({ id }: PendingRequest): boolean {
    return this.#ids.has(id)
  }

  /** Notes that ReadIndex was requested for this read. */
  started(pending: PendingRequest): void {
    this.#ids.add(pending.id)
    this.#unconfirmed.add(pending)
  }

  confirmed(pending: PendingRequest): void {
    if (!this.#unconfirmed.delete(pending)) return
    this.#confirmed.push(pending)
    this.#answerMore()
  }

  /** Gives a read back, because the leader changed before it was confirmed. */
  lost(pending: PendingRequest): void {
    if (this.#unconfirmed.delete(pending)) this.#retry(pending)
  }

  /** Gives back the reads that still wait for Raft, whose later result is then ignored. */
  retryUnconfirmed(): void {
    for (const pending of [...this.#unconfirmed]) this.lost(pending)
  }

  wake(): void {
    this.#portion.renew()
    if (this.#answering) this.#answerMore()
  }

  #retry(pending: PendingRequest): void {
    this.#ids.delete(pending.id)
    this.#options.retry(pending)
  }

  #answerMore(): void {
    this.#answering ??= this.#answerAll()
    if (this.#portion.run(this.#answering)) this.#answering = undefined
  }

  *#answerAll(): Work<void> {
    for (let pending = this.#confirmed.shift(); pending; pending = this.#confirmed.shift()) {
      const context = this.#options.context(pending)
      if (context === undefined) this.#retry(pending)
      else {
        this.#options.reply(pending, yield* guardRequest(context.tx, pending.request, read(context, pending)))
        this.#ids.delete(pending.id)
      }
      yield
    }
  }
}

function* read(context: ControlContext, { request, origin }: PendingRequest): Work<Answer<unknown>> {
  if (!isListRequest(request)) return yield* executeRequest(context, request)
  const list = openList(context, request)
  if (Result.isFailure(list) || (origin.type === "client" && origin.streams)) return list
  return Result.succeed(yield* collectItems(list.success))
}
