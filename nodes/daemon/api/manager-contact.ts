import type { Instant } from "../../../core/instant.ts"
import type { Node } from "../../../core/model/node.ts"

/** A manager that leaves a Raft request unanswered for this long counts as unreachable. */
const answer_ms = 1_000

/**
 * Tracks which managers respond to this one. Normally the leader knows that, and writes it to the store. Without a
 * quorum there is no leader and the store is frozen, but every manager keeps asking the others for votes.
 */
export class ManagerContact {
  /** When the oldest unanswered request was sent, by node ID. */
  readonly #waitingSince = new Map<string, Instant>()

  sent(to: string, type: string, now: Instant): void {
    if (!type.endsWith("-reply") && !this.#waitingSince.has(to)) this.#waitingSince.set(to, now)
  }

  received(from: string): void {
    this.#waitingSince.delete(from)
  }

  /** The nodes, with the managers that do not answer marked as unreachable. */
  withReachability(nodes: ReadonlyArray<Node>, now: Instant): ReadonlyArray<Node> {
    return nodes.map((node) => {
      if (node.ManagerStatus === undefined) return node
      const isSilent = now - (this.#waitingSince.get(node.ID) ?? now) > answer_ms
      if (isSilent) return { ...node, ManagerStatus: { ...node.ManagerStatus, Reachability: "unreachable" } }
      // The store may still list a manager that has come back as unreachable, and nobody can correct that now.
      const isOutdated = node.ManagerStatus.Reachability === "unreachable" && !this.#waitingSince.has(node.ID)
      return isOutdated ? { ...node, ManagerStatus: { ...node.ManagerStatus, Reachability: "unknown" } } : node
    })
  }
}
