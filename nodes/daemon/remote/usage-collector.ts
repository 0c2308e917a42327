import * as Effect from "effect/Effect"
import type { ApiError } from "../../../core/errors.ts"
import { type ClusterUsage, type NodeUsage, notMeasuredYet } from "../../protocol/usage.ts"

export interface UsageCollectorOptions {
  readonly nodeIds: () => ReadonlyArray<string>
  readonly askNode: (nodeId: string) => Effect.Effect<NodeUsage, ApiError>
  /** Fetches the leader's values. Undefined if this manager has to ask the nodes itself. */
  readonly askLeader: () => Effect.Effect<ClusterUsage, ApiError> | undefined
  /** Runs a round in the background. */
  readonly fork: (round: Effect.Effect<void>) => void
  /** The monotonic time. */
  readonly now: () => number
}

/** The least time between the starts of two rounds. */
const round_ms = 2_000
/**
 * The number of nodes that are queried every `batch_ms`. At 100 nodes a second, the load does not grow with the
 * cluster.
 */
const batchSize = 20
const batch_ms = 200
/** How long a measurement stays valid, in addition to the time that a round takes. */
const age_ms_max = 15_000

/** The CPU and memory use of all nodes, collected only while somebody reads it. */
export class UsageCollector {
  readonly #options: UsageCollectorOptions
  readonly #known = new Map<string, { readonly at: number; readonly usage: NodeUsage }>()
  #startedAt = Number.NEGATIVE_INFINITY
  #isCollecting = false

  constructor(options: UsageCollectorOptions) {
    this.#options = options
  }

  /** Returns the last values, and starts a round if one is due. */
  read(): ClusterUsage {
    const now = this.#options.now()
    const nodeIds = this.#options.nodeIds()
    if (!this.#isCollecting && now - this.#startedAt >= round_ms) this.#startRound(now, nodeIds)
    const oldest = now - age_ms_max - (nodeIds.length / batchSize) * batch_ms
    const usage: Record<string, NodeUsage> = {}
    for (const id of nodeIds) {
      const known = this.#known.get(id)
      usage[id] = known !== undefined && known.at >= oldest ? known.usage : notMeasuredYet
    }
    return usage
  }

  #startRound(now: number, nodeIds: ReadonlyArray<string>): void {
    this.#isCollecting = true
    this.#startedAt = now
    const present = new Set(nodeIds)
    for (const id of this.#known.keys()) if (!present.has(id)) this.#known.delete(id)
    const fromLeader = this.#options.askLeader()
    const round = fromLeader ? this.#copy(fromLeader, nodeIds) : this.#askAll(nodeIds)
    const finish = Effect.sync(() => {
      this.#isCollecting = false
    })
    this.#options.fork(Effect.ensuring(round, finish))
  }

  #copy(fromLeader: Effect.Effect<ClusterUsage, ApiError>, nodeIds: ReadonlyArray<string>): Effect.Effect<void> {
    return Effect.matchEffect(fromLeader, {
      onFailure: () => this.#askAll(nodeIds),
      onSuccess: (all) =>
        Effect.sync(() => {
          for (const id of nodeIds) this.#remember(id, all[id] ?? notMeasuredYet)
        }),
    })
  }

  /**
   * Asks all nodes, in batches. A batch starts on time whether or not earlier ones are answered, so a slow node delays
   * no other.
   */
  #askAll(nodeIds: ReadonlyArray<string>): Effect.Effect<void> {
    const ask = (id: string, index: number) =>
      Effect.suspend(() => this.#options.askNode(id)).pipe(
        Effect.catch(({ message }) => Effect.succeed({ Unknown: message })),
        Effect.map((usage) => this.#remember(id, usage)),
        Effect.delay(Math.floor(index / batchSize) * batch_ms),
      )
    return Effect.forEach(nodeIds, ask, { concurrency: "unbounded", discard: true })
  }

  #remember(id: string, usage: NodeUsage): void {
    this.#known.set(id, { at: this.#options.now(), usage })
  }
}
