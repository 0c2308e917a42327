import type { Service } from "../../../core/model/service.ts"
import { isLeaving, type Task } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { constraintsOf, nodeMatches } from "../../placement/constraint.ts"
import { isEqualSpec } from "../../spec-equality.ts"
import { endpointOf } from "../../tasks.ts"
import type { Slot } from "../slots.ts"
import { templateFor } from "./read-only-copies.ts"

/**
 * Whether a task differs from its service's spec or has to move. A task whose placement alone differs may stay if its
 * node meets the new constraints. Source: swarmkit manager/orchestrator/task.go IsTaskDirty.
 */
export function isTaskDirty(reader: Reader, service: Service, task: Task): boolean {
  if (isLeaving(task)) return true
  if (task.SpecVersion.Index === service.SpecVersion.Index) return false
  const has = specOf(reader, task)
  const template = templateFor(reader, task, service.Spec.TaskTemplate)
  const difference = has ? differenceOf(has, template) : "more"
  if (difference === "more" || !isEqualSpec(endpointOf(reader, task), service.Spec.EndpointSpec)) return true
  if (difference === "none") return false
  const node = task.NodeID === undefined ? undefined : reader.get("nodes", task.NodeID)
  return node === undefined || !nodeMatches(constraintsOf(template), node)
}

type Difference = "none" | "placement" | "more"

/** A cache of comparisons. All replicas of a version share their spec, and stored specs never change. */
const compared = new WeakMap<TaskSpec, { readonly template: TaskSpec; readonly difference: Difference }>()

function differenceOf(has: TaskSpec, template: TaskSpec): Difference {
  const known = compared.get(has)
  if (known?.template === template) return known.difference

  const unplaced = ({ Placement: _, ...spec }: TaskSpec): TaskSpec => spec
  let difference: Difference = "more"
  if (isSameTemplate(unplaced(has), unplaced(template)))
    difference = isSameTemplate(has, template) ? "none" : "placement"
  compared.set(has, { template, difference })
  return difference
}

export const isSameTemplate = (a: TaskSpec, b: TaskSpec): boolean =>
  isEqualSpec(withoutCredentials(a), withoutCredentials(b))

/** Removes registry credentials, whose change does not restart a task. */
function withoutCredentials<Spec extends TaskSpec | undefined>(spec: Spec): Spec {
  if (spec?.ContainerSpec?.PullOptions === undefined) return spec
  const { PullOptions: _, ...container } = spec.ContainerSpec
  return { ...spec, ContainerSpec: container }
}

/** Whether a slot has to be updated. A slot with several current tasks is in the middle of an update. */
export const isSlotDirty = (reader: Reader, service: Service, slot: Slot): boolean =>
  slot.length > 1 || isTaskDirty(reader, service, slot[0])
