// Rewrites what a simulated node cannot offer: a constraint on a node's ID or address becomes one on a label, and
// platforms and generic resources are assumed to be there.

import * as Result from "effect/Result"
import type { StackSpecs } from "../../compose/index.ts"
import { type NodeAttributes, nodeMatches, parseConstraints } from "../../scheduler/placement/constraint.ts"

/** The constraints that stand in for those of a service, and what was assumed. What `nodes` can answer stays. */
export function knowableConstraints(
  texts: ReadonlyArray<string>,
  nodes: ReadonlyArray<NodeAttributes>,
): { readonly constraints: ReadonlyArray<string>; readonly assumed: ReadonlyArray<string> } {
  const assumed: Array<string> = []
  const constraints = texts.flatMap((text) => {
    const [constraint] = Result.getOrElse(parseConstraints([text]), () => [])
    if (constraint === undefined) return text
    const { equal, value } = constraint
    const key = constraint.key.toLowerCase()
    const isKnown = nodes.some((node) => nodeMatches([{ key, value, equal: true }], node))
    if (key === "node.id" || key === "node.ip")
      return isKnown ? text : text.replace(constraint.key, `node.labels.${key.replace(".", "-")}`)

    const isOtherSystem = key === "node.platform.os" && equal !== (value.toLowerCase() === "linux")
    if (key !== "node.platform.arch" && !isOtherSystem) return text
    assumed.push(`nodes fit ${text}`)
    return isKnown && equal ? text : []
  })
  return { constraints, assumed }
}

/** A stack with knowable constraints, and without the generic resources that none of `nodes` could have. */
export function withKnowableConstraints(
  stack: StackSpecs,
  nodes: ReadonlyArray<NodeAttributes> = [],
): { readonly specs: StackSpecs; readonly assumed: ReadonlyArray<string> } {
  const assumed = new Set<string>()
  const hasGeneric = nodes.some(({ Description }) => Description.Resources?.GenericResources?.length)
  const services = stack.services.map((spec) => {
    const { Placement, Resources } = spec.TaskTemplate
    const { GenericResources = [], ...Reservations } = Resources?.Reservations ?? {}
    if (GenericResources.length > 0) assumed.add("nodes have the generic resources that are reserved")
    const knowable = knowableConstraints(Placement?.Constraints ?? [], nodes)
    for (const one of knowable.assumed) assumed.add(one)
    const changed = {
      ...(Placement?.Constraints && { Placement: { ...Placement, Constraints: knowable.constraints } }),
      ...(GenericResources.length > 0 && !hasGeneric && { Resources: { ...Resources, Reservations } }),
    }
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ...changed } }
  })
  return { specs: { ...stack, services }, assumed: [...assumed] }
}
