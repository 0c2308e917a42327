import { containerLabel } from "../../core/model/labels/values/container-keys.ts"
import { hooksLabel } from "../../core/model/labels/values/hooks.ts"
import { describeNeed, isLasting, isMet, needsOf } from "../../core/model/labels/values/needs.ts"
import { offerOf } from "../../core/model/labels/values/offer.ts"
import type { NodeDescription } from "../../core/model/node.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/**
 * Why this node must not run a task. The scheduler checks the same, but by a description that may be outdated, and a
 * leader of an earlier release does not check at all. `own` comes from the daemon, never from a manager.
 */
export function refusalOf(spec: TaskSpec, own: NodeDescription): string | undefined {
  const need = needsOf(spec).find((one) => isLasting(one) && !isMet(one, offerOf(own)))
  return need && `this node does not run the task: it needs ${describeNeed(need)}`
}

/** The assignment without the labels that this node does not act on. */
export function asUnderstood(assignment: Assignment, policy: Policy): Assignment {
  const { spec } = assignment
  if (policy.honoursComposeKeys || needsOf(spec).length === 0) return assignment
  const Labels = hooksLabel.written(containerLabel.written(spec.ContainerSpec?.Labels, {}), {})
  return { ...assignment, spec: { ...spec, ContainerSpec: { ...spec.ContainerSpec, Labels } } }
}
