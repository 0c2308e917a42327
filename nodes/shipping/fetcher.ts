import { apiError } from "../../core/errors.ts"
import type { Millis } from "../../core/instant.ts"
import type { DescribedImage, Fetch, Fetched } from "../protocol/shipping.ts"
import { contentOf } from "./chunk-store.ts"
import type { ShippingContext } from "./host.ts"
import { Failure, type Routine, type Routines } from "./routine.ts"

/** The number of chunks that one transfer requests at a time. */
export const fetchWindow = 3

const timeout_ms_min = 2_000
const timeout_ms_max = 60_000
const pause_ms = 500

export interface Sources {
  /** The node IDs of the managers, best first. This is called again for each round. */
  readonly managers: () => ReadonlyArray<string>
  /** For how long a fetch keeps beginning new rounds of requests to the managers. */
  readonly retry_ms: Millis
  /** Is called before each round, and may throw Failure to end the fetch. */
  readonly check?: () => void
}

export interface Chunk {
  readonly packed: Uint8Array
  readonly content: ReadonlyArray<Uint8Array>
}

interface Pending {
  readonly key: string
  readonly manager: string
  deliver?: (answer: Fetched) => void
}

/** Requests parts of shipped images from one manager after the other, and checks their hashes. */
export class Fetcher {
  readonly #context: ShippingContext
  readonly #routines: Routines
  readonly #pending = new Set<Pending>()
  /** The last manager that had what it was asked for. */
  #preferred: string | undefined
  /**
   * The timeout of a request. It follows the speed of the network, because a repeated request makes a slow link slower
   * still.
   */
  #timeout_ms = timeout_ms_min

  constructor(context: ShippingContext, routines: Routines) {
    this.#context = context
    this.#routines = routines
  }

  /** Gives an answer to all requests that wait for it. Each gets bytes of its own, since it may dispose of them. */
  static deliver(fetchers: ReadonlyArray<Fetcher>, from: string, answer: Fetched): void {
    const waiting = fetchers
      .flatMap((fetcher) => [...fetcher.#pending])
      .filter(({ key, manager }) => key === answer.key && manager === from)
    const last = waiting.pop()
    for (const { deliver } of waiting) deliver?.({ ...answer, data: Buffer.from(answer.data) })
    last?.deliver?.(answer)
  }

  *describe(image: string, sources: Sources): Routine<DescribedImage> {
    this.#preferred = undefined
    const { content } = yield* this.fetch({ image }, sources)
    // The content is trusted, because it comes from a manager that this node has asked.
    return JSON.parse(Buffer.concat(content).toString())
  }

  *fetch(request: Fetch, { managers, retry_ms, check }: Sources): Routine<Chunk> {
    let deadline = this.#context.now() + retry_ms
    for (let timeout_ms = this.#timeout_ms; ; ) {
      check?.()
      const outcomes = new Set<Fetched["outcome"] | undefined>()
      const isPreferred = (id: string): number => Number(id === this.#preferred)
      for (const manager of managers().toSorted((a, b) => isPreferred(b) - isPreferred(a))) {
        const answer = yield* this.#ask(manager, request, timeout_ms)
        outcomes.add(answer?.outcome)
        if (answer?.outcome !== "found") continue
        const packed = answer.data
        const content = request.chunk ? yield* contentOf(this.#context, request.chunk, packed) : [packed]
        if (content !== undefined) {
          this.#preferred = manager
          return { packed, content }
        }
        this.#context.send(manager, { kind: "fetch", request: { ...request, verify: true } })
      }
      if (outcomes.has(undefined)) timeout_ms = Math.min(2 * timeout_ms, timeout_ms_max)
      if (outcomes.has("busy")) deadline = this.#context.now() + retry_ms
      else if (this.#context.now() >= deadline) throw new Failure(apiError(503, failureText(outcomes)))
      yield* this.#routines.sleep(pause_ms)
    }
  }

  *#ask(manager: string, request: Fetch, timeout_ms: Millis): Routine<Fetched | undefined> {
    const { now, send } = this.#context
    const pending: Pending = { key: request.chunk ?? request.image, manager }
    const began = now()
    this.#pending.add(pending)
    const answer = yield* this.#routines.within<Fetched>(timeout_ms, (deliver) => {
      pending.deliver = deliver
      send(manager, { kind: "fetch", request })
    })
    this.#pending.delete(pending)
    if (answer?.outcome === "found")
      this.#timeout_ms = Math.min(timeout_ms_max, Math.max(timeout_ms_min, this.#timeout_ms / 2, 4 * (now() - began)))
    return answer
  }
}

function failureText(outcomes: ReadonlySet<Fetched["outcome"] | undefined>): string {
  if (outcomes.has(undefined)) return "no manager that has its layers can be reached"
  if (outcomes.has("missing") || outcomes.has("found"))
    return "no manager has its layers: upload them with 'drydock deploy'"
  return "no task of this node uses it"
}
