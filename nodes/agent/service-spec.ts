import type { ServiceSpec } from "../../core/model/service.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/** The spec of a task's service, as far as its node knows it. */
export function serviceSpecOf(assignment: Assignment): ServiceSpec {
  const { serviceName: Name, serviceLabels: Labels = {}, spec: TaskTemplate } = assignment
  const spec = known.get(assignment) ?? { Name, Labels, TaskTemplate }
  known.set(assignment, spec)
  return spec
}

/** One object for each assignment, because what follows from a spec is cached by that object. */
const known = new WeakMap<Assignment, ServiceSpec>()
