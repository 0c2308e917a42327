import { earliest, type Instant, type Millis } from "../../../core/instant.ts"

/** A network with no more nodes than this gets each change at once. */
const small_nodes = 32

/** The longest pause, which is well below the two seconds for which a task keeps serving after its removal. */
const pause_ms_max = 500

/** How long the leader holds back further changes of a network after it has notified all its nodes. */
export const pauseFor = (nodes: number): Millis => (nodes <= small_nodes ? 0 : Math.min(pause_ms_max, 4 * nodes))

/**
 * Gathers the changes of large networks, because each is a message to every node. After a quiet time, the first change
 * is sent at once. A message that a node gets for another reason includes the waiting changes.
 */
export class NewsPace {
  #nodes = new Set<string>()
  #sentAt: Instant = Number.NEGATIVE_INFINITY
  #dueAt: Instant | undefined
  /** Whether the next cycle has to notify the waiting nodes. */
  isDue = false

  add(nodeId: string, pause: Millis): void {
    this.#nodes.add(nodeId)
    this.#dueAt = earliest(this.#dueAt, this.#sentAt + pause)
  }

  update(now: Instant): void {
    this.isDue ||= this.#dueAt !== undefined && this.#dueAt <= now
  }

  /** The nodes to notify now. */
  take(now: Instant): Iterable<string> {
    this.update(now)
    if (!this.isDue) return []
    const nodes = this.#nodes
    this.#nodes = new Set()
    this.#sentAt = now
    this.#dueAt = undefined
    this.isDue = false
    return nodes
  }

  nextWake(): Instant | undefined {
    return this.isDue ? undefined : this.#dueAt
  }
}
