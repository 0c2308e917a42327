import { type Node, nodeName } from "../../../core/model/node.ts"
import { isTerminal } from "../../../core/model/task.ts"
import type { Applied } from "../../../core/store/change.ts"
import { isStopped } from "../../manager/dispatcher/node-records.ts"
import type { Log } from "./log.ts"

/**
 * Logs what a Raft entry means for nodes, and for the tasks of nodes that went down or came back. Only the leader calls
 * it.
 */
export function logNodeEvents(log: Log, changes: ReadonlyArray<Applied>): void {
  const down = new Map<string, string>()
  for (const { table, before, after } of changes) {
    if (table !== "nodes") continue
    logNodeChange(log, before, after)
    if (after?.Status.State === "down") down.set(after.ID, nodeName(after))
  }
  for (const { table, id, before, after } of changes) {
    if (table !== "tasks" || !before || !after || before.DesiredState === after.DesiredState) continue
    const node = down.get(after.NodeID ?? "")
    const fields = { task: id, service: after.ServiceID, slot: after.Slot }
    if (before.DesiredState === "shutdown" && after.DesiredState === "running")
      log.info("task adopted: its node is back, and it was not replaced elsewhere", fields)
    else if (node !== undefined && after.DesiredState === "shutdown" && !isTerminal(after.Status.State))
      log.warn("task given up: its node is down", { ...fields, node })
  }
}

function logNodeChange(log: Log, before: Node | undefined, after: Node | undefined): void {
  if (before === undefined) return
  const fields = { node: nodeName(after ?? before), id: before.ID }
  if (after === undefined) {
    log.info("node removed", fields)
    return
  }
  const { Role: role, Availability: availability } = after.Spec
  if (before.Spec.Role !== role || before.Spec.Availability !== availability)
    log.info("node updated", { ...fields, role, availability })
  const { State, Message: reason } = after.Status
  if (before.Status.State === State) return
  if (State === "down") log.warn("node is down", { ...fields, reason })
  else if (State === "disconnected") log.warn("node gets no new tasks", { ...fields, reason })
  else if (isStopped(after.Status)) log.info("node's daemon is shutting down: waiting for it to come back", fields)
  else if (State !== "ready") return
  else if (before.Description.Hostname === "") log.info("node joined", { ...fields, role, ...(reason && { reason }) })
  // After each election all nodes are unknown for a moment.
  else if (before.Status.State !== "unknown" || isStopped(before.Status)) log.info("node is ready again", fields)
}
