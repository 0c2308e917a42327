import { type Cause, detail_max, type FailedTask, type Incident } from "../core/model/history.ts"
import { type Node, nodeName } from "../core/model/node.ts"
import type { Service } from "../core/model/service.ts"
import type { Task } from "../core/model/task.ts"
import { hideSecrets } from "../core/redaction/hide.ts"
import { shortened } from "../core/shown-text.ts"
import type { Reader } from "../core/store/reader.ts"

export const serviceRemoved: Incident = { Type: "service-removed" }

export const onNode = (type: Incident["Type"], node: Node | undefined): Incident =>
  node === undefined ? { Type: type } : { Type: type, Node: nodeName(node) }

/** Why a node cannot keep its tasks. */
export function lossOf(node: Node | undefined): Incident {
  if (node === undefined) return { Type: "node-removed" }
  const { State, Detail } = node.Status
  if (State === "down") return { ...onNode("node-down", node), ...(Detail && { Detail }) }
  return onNode(node.Spec.Availability === "drain" ? "node-drained" : "engine-down", node)
}

/** Why a task has to be given up: it has ended by itself, or its node is lost. */
export function endOf({ Status, StopCause }: Task, node: Node | undefined): Incident {
  const { State, Failure, Gap, Err, ContainerStatus } = Status
  if (Failure) return { ...onNode(Failure.Type, node), ...Failure, ...(Gap && { Gap }) }
  const exitCode = ContainerStatus?.ExitCode ?? 0
  if (State === "complete" || (State === "failed" && exitCode !== 0))
    return {
      ...onNode("exit", node),
      ExitCode: exitCode,
      ...(Status.WasKilled && { WasKilled: true }),
      ...(Gap && { Gap }),
    }
  if (State === "failed" || State === "rejected")
    return { ...onNode("error", node), ...(Err && { Detail: shortened(hideSecrets(Err), detail_max) }) }
  if (State === "shutdown" && typeof StopCause === "object") return StopCause
  // An agent shuts down a task that is still wanted only when its node leaves the swarm.
  if (State === "shutdown") return { ...onNode("node-down", node), Detail: "left the swarm" }
  return lossOf(node)
}

/** Why a rolling update replaces this task. */
export function updateCause(reader: Reader, service: Service, old: Task): Cause | undefined {
  const moved = onNode("rebalance", reader.get("nodes", old.NodeID ?? ""))
  if (old.MakesWay) return { ...moved, Detail: old.MakesWay.For }
  if (old.Moving && old.SpecVersion.Index === service.SpecVersion.Index) return moved
  return service.Deploy?.TasksRevision ?? service.Deploy?.Revision
}

/** The name of a task's slot, such as "web.2", or "agent.worker1" for a task of a global service. */
export function slotName(reader: Reader, service: string, { Slot, NodeID = "", Status }: Task): string {
  if (Slot !== undefined) return `${service}.${Slot}`
  const node = reader.get("nodes", NodeID)
  return `${service}.${node ? nodeName(node) : (Status.Failure?.Node ?? NodeID)}`
}

export const failedTask = (reader: Reader, service: string, task: Task): FailedTask => ({
  Name: slotName(reader, service, task),
  Cause: endOf(task, reader.get("nodes", task.NodeID ?? "")),
})
