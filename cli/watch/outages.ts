import type { Node } from "../../core/model/node.ts"
import { type ClusterStatus, hostOutagesOf } from "../../nodes/protocol/status.ts"

/** What is wrong with a host. It is known before the managers mark its node as down. */
export type Outage = "crashed" | "cut off" | "unreachable"

/**
 * Returns the outages by node ID. A simulation knows every outage at once, a real leader only those of other managers.
 */
export function outagesOf(status: ClusterStatus): ReadonlyMap<string, Outage> {
  const { nodes, simulation } = status
  const { down, isolated = [], cutFromLeader = [] } = hostOutagesOf(status) ?? {}
  const crashed = new Set(down)
  const cutOff = new Set([...isolated, ...cutFromLeader])
  const outages = new Map<string, Outage>()
  for (const { ID, Description, ManagerStatus, Status } of nodes) {
    if (crashed.has(Description.Hostname)) outages.set(ID, "crashed")
    else if (cutOff.has(Description.Hostname)) outages.set(ID, "cut off")
    else if (!simulation && ManagerStatus?.Reachability === "unreachable" && Status.State !== "down") {
      outages.set(ID, "unreachable")
    }
  }
  return outages
}

/** A node's state in words: "ready", "crashed", and "down (crashed)" once the managers have noticed. */
export function shownState({ Status }: Node, outage: Outage | undefined): string {
  if (outage === undefined) return Status.State
  return Status.State === "down" ? `down (${outage})` : outage
}
