import type { ManagerStatus, Node } from "../../core/model/node.ts"
import { groupOf } from "./consensus-group.ts"
import { hasOnlyLostEngine } from "./dispatcher/node-records.ts"
import type { Manager } from "./manager.ts"

/**
 * The nodes in a manager's store, with `ManagerStatus` as the Engine API has it. The store does not say who leads or
 * who is reachable. Only a leader knows that of every manager, so other managers report "unknown" where they cannot
 * tell.
 */
export function withManagerStatus(manager: Manager, nodes: Iterable<Node>): ReadonlyArray<Node> {
  const status = manager.status()
  const { reachable } = groupOf(status)
  const { leaderId } = manager
  const reachability = (node: Node, raftId = 0): ManagerStatus["Reachability"] => {
    if (node.ID === leaderId || reachable.has(raftId)) return "reachable"
    const isSilent = node.Status.State === "down" && !hasOnlyLostEngine(node.Status)
    if (status.role === "leader" || isSilent) return "unreachable"
    // A follower takes a ready node for reachable while it has a leader, because that leader gets the node's
    // heartbeats.
    return leaderId !== undefined && node.Status.State === "ready" ? "reachable" : "unknown"
  }
  return Array.from(nodes, (node) => {
    if (node.ManagerStatus === undefined) return node
    const ManagerStatus: ManagerStatus = {
      ...(node.ID === leaderId && { Leader: true }),
      ...node.ManagerStatus,
      Reachability: reachability(node, node.ManagerStatus.RaftID),
    }
    return { ...node, ManagerStatus }
  })
}
