import { counted } from "../core/counted.ts"
import type { ServiceSpec } from "../core/model/index.ts"
import { constraintsOf, nodeMatches } from "../scheduler/placement/constraint.ts"
import { type PlannedNode, worldOf } from "../sim/assumptions/nodes.ts"
import { describeHost } from "../sim/docker/engine/description.ts"

/** A node of the cluster that a stack is rehearsed on. */
export type RehearsedNode = PlannedNode

/** The nodes that meet a service's constraints. */
export function nodesFor(
  { TaskTemplate }: ServiceSpec,
  nodes: ReadonlyArray<RehearsedNode>,
): ReadonlyArray<RehearsedNode> {
  const constraints = constraintsOf(TaskTemplate)
  return nodes.filter((node) => {
    const Spec = { Role: node.role, Labels: node.nodeLabels ?? {} }
    return nodeMatches(constraints, { ID: node.name, Spec, Description: describeHost(node.name, node), Status: {} })
  })
}

/** The labels of a node and of its engine, such as "zone=a". */
export const labelsOf = ({ labels, nodeLabels }: RehearsedNode): ReadonlyArray<string> =>
  Object.entries({ ...labels, ...nodeLabels }).map(([key, value]) => `${key}=${value}`)

/** Describes a cluster: "3 managers and 1 worker". */
export function clusterName(nodes: ReadonlyArray<RehearsedNode>): string {
  const { managers, workers } = worldOf(nodes)
  return `${counted(managers, "manager")} and ${counted(workers, "worker")}`
}
