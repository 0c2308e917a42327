import type { Node } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { ServiceCondition } from "../../../scheduler/condition/condition.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"

/** Whether a service waits for a node that is down. Other services may crash for want of it, and no release is to blame. */
export function lacksNode(reader: Reader, { Spec }: Service, condition: ServiceCondition<Task> | undefined): boolean {
  const types = condition?.reasons.map(({ type }) => type) ?? []
  if (types.includes("lost")) return true
  if (!types.includes("unplaced") && !types.includes("no-eligible-node")) return false

  const { MemoryBytes = 0, NanoCPUs = 0 } = Spec.TaskTemplate.Resources?.Reservations ?? {}
  const wouldFit = (node: Node): boolean =>
    node.Spec.Availability === "active" &&
    nodeMatches(constraintsOf(Spec.TaskTemplate), node) &&
    MemoryBytes <= (node.Description.Resources.MemoryBytes ?? 0) &&
    NanoCPUs <= (node.Description.Resources.NanoCPUs ?? 0)
  return [...reader.all("nodes")].some((node) => node.Status.State !== "ready" && wouldFit(node))
}
