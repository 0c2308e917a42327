import { earliest, type Instant, type Millis } from "../../../core/instant.ts"

/** A network with no more nodes than this gets each change at once. */
const small_nodes = 32

/** Well below the two seconds for which a task goes on serving after its removal. */
const pause_ms_max = 500

/** How long the leader is silent about a network after it has told all its nodes. */
export const pauseFor = (nodes: number): Millis => (nodes <= small_nodes ? 0 : Math.min(pause_ms_max, 4 * nodes))

/**
 * Gathers the changes of large networks, because each is a message to every node. After a quiet time the first change
 * goes out at once. A message that a node gets for its own sake takes the waiting changes along.
 */
export class NewsPace {
  #nodes = new Set<string>()
  #sentAt: Instant = Number.NEGATIVE_INFINITY
  #dueAt: Instant | undefined
  /** The next cycle has to tell them. */
  isDue = false

  add(nodeId: string, pause: Millis): void {
    this.#nodes.add(nodeId)
    this.#dueAt = earliest(this.#dueAt, this.#sentAt + pause)
  }

  update(now: Instant): void {
    this.isDue ||= this.#dueAt !== undefined && this.#dueAt <= now
  }

  /** The nodes to tell now. */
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
