import type { StackSpecs, StackTarget, TargetNode } from "../compose/index.ts"
import { isCheck } from "../core/model/check.ts"
import { containerLabel } from "../core/model/labels/values/container-keys.ts"
import { dependsOnLabel } from "../core/model/labels/values/dependencies.ts"
import { hooksLabel } from "../core/model/labels/values/hooks.ts"
import { ignoresLabels, type Offering, offerOf } from "../core/model/labels/values/offer.ts"
import { hasTriggers } from "../core/model/labels/values/triggers.ts"
import type { ServiceSpec } from "../core/model/service.ts"
import { constraintsOf, type NodeAttributes, nodeMatches } from "../scheduler/placement/constraint.ts"

/** Describes a cluster as the target of a deploy, from its nodes and the services that it runs. */
export function stackTarget(nodes: ReadonlyArray<NodeAttributes>, deployed: ReadonlyArray<ServiceSpec>): StackTarget {
  // A node that has never registered has no description yet.
  const known = nodes.filter(({ Description }) => Description?.Hostname)
  const asTarget = ({ Description }: NodeAttributes) => ({
    ...targetNode(Description.Hostname, Description),
    engineVersion: Description.Engine?.EngineVersion,
  })
  return {
    managers: known.filter(({ Spec }) => Spec.Role === "manager").map(asTarget),
    nodesFor({ TaskTemplate }) {
      const constraints = constraintsOf(TaskTemplate)
      const matching = known.filter((node) => nodeMatches(constraints, node))
      return (matching.length > 0 ? matching : known).map(asTarget)
    },
    deployed: (name) => deployed.find(({ Name }) => Name === name),
  }
}

/** Describes a host as the target of a deploy, before it becomes a swarm of one. */
export function hostTarget({
  nodeName,
  description = {},
}: {
  readonly nodeName: string
  readonly description?: Offering
}): StackTarget {
  const nodes = [targetNode(nodeName, description)]
  return { managers: nodes, nodesFor: () => nodes, deployed: () => undefined }
}

function targetNode(name: string, description: Offering): TargetNode {
  const offer = offerOf(description)
  // A node with `ignoresLabels` takes any task, but honours none of the features that it offers.
  return { name, offer: offer.features.includes(ignoresLabels) ? { ...offer, features: [] } : offer }
}

/** Whether a stack that was converted without a target has to be converted for its cluster. Most do not. */
export const dependsOnTarget = ({ dropped = [], services }: StackSpecs): boolean =>
  dropped.length > 0 || services.some(hasCarriedKeys) || services.some(isCheck) || services.some(hasTriggers)

function hasCarriedKeys({ Labels, TaskTemplate }: ServiceSpec): boolean {
  const own = TaskTemplate.ContainerSpec?.Labels
  return dependsOnLabel.isIn(Labels) || containerLabel.isIn(own) || hooksLabel.isIn(own)
}
