import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { stateRank, type Task } from "../../core/model/task.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { meetsNeeds } from "../placement/needs.ts"
import { isEqualSpec } from "../spec-equality.ts"

/**
 * Whether tasks on the node have to be replaced: it was removed, is down or drained (swarmkit
 * manager/orchestrator/task.go InvalidNode).
 */
export const mustGiveUpTasks = (node: Node | undefined): boolean =>
  node === undefined || node.Status.State === "down" || node.Spec.Availability === "drain"

/** Whether the node's engine went down before the task started, so that there is no container to wait for. */
export const isStranded = (task: Task, node: Node | undefined): boolean =>
  node?.Status.State === "disconnected" && stateRank(task.Status.State) < stateRank("starting")

/** Whether some or all of the node's tasks may have to be replaced. */
export const mayLoseTasks = (node: Node | undefined): boolean =>
  mustGiveUpTasks(node) || node?.Status.State === "disconnected"

/**
 * Whether the node can get a new task of a global service: it is active, not down, and meets the service's present
 * constraints and needs.
 */
export const mayGetTask = (service: Service, node: Node | undefined): boolean =>
  node !== undefined &&
  !mustGiveUpTasks(node) &&
  node.Spec.Availability === "active" &&
  nodeMatches(constraintsOf(service.Spec.TaskTemplate), node) &&
  meetsNeeds(service.Spec.TaskTemplate, node)

/** Whether the node changed in a way that matters to constraints or resources. */
export const isOtherNode = (before: Node | undefined, after: Node | undefined): boolean =>
  !isEqualSpec(before?.Spec, after?.Spec) ||
  !isEqualSpec(before?.Description, after?.Description) ||
  before?.Status.Addr !== after?.Status.Addr
