import { type Instant, seconds } from "../../core/instant.ts"
import { awaitsRegistration } from "../../core/model/node.ts"
import { policyOf } from "../../core/store/policy.ts"
import { scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"

/**
 * The longest wait for nodes to register. Healthy ones usually do within a second, and one that does not must not delay
 * new tasks for long.
 */
const wait_ms_max = seconds(5)

/** Whether this node was the last leader, and has been silent since. Only the new leader's Raft member knows. */
export type IsLostLeader = (nodeId: string) => boolean

/**
 * Tracks the active nodes that have yet to register with a new leader. Loops that choose among nodes wait for them,
 * because the first to register would otherwise get every task. The former leader whose silence caused the election is
 * not waited for.
 */
export class Arrivals implements ControlLoop {
  readonly name = "await nodes"
  readonly #isLostLeader: IsLostLeader
  readonly #awaited = new Set<string>()
  #deadline: Instant = Number.NEGATIVE_INFINITY

  constructor(isLostLeader: IsLostLeader = () => false) {
    this.#isLostLeader = isLostLeader
  }

  /** This loop has no timer: the loops that wait set their own. */
  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, now, first, changes }: CycleInput): Work<void> {
    const note = (nodeId: string): void => {
      const node = tx.get("nodes", nodeId)
      if (node?.Spec.Availability === "active" && awaitsRegistration(node)) this.#awaited.add(nodeId)
      else this.#awaited.delete(nodeId)
    }
    if (first) {
      if (policyOf(tx).awaitsNodes) this.#deadline = now + wait_ms_max
      yield* scan(tx.all("nodes"), ({ ID }) => note(ID))
    }
    for (const { table, id } of changes) if (table === "nodes") note(id)
  }

  /** Whether some active nodes have not registered yet, even if the wait for them is over. */
  get isIncomplete(): boolean {
    return this.#awaited.size > 0
  }

  /**
   * The time until which a choice of node has to wait, because a candidate has yet to register. Undefined if it need
   * not wait.
   */
  waitUntil(now: Instant, isCandidate: (nodeId: string) => boolean = () => true): Instant | undefined {
    if (now >= this.#deadline) return undefined
    for (const nodeId of this.#awaited) if (!this.#isLostLeader(nodeId) && isCandidate(nodeId)) return this.#deadline
    return undefined
  }
}
