// The nodes of a simulated cluster, described before it exists.

import type { Availability, Role } from "../../core/model/node.ts"
import type { NodeAttributes } from "../../scheduler/placement/constraint.ts"
import type { ClusterRequest } from "../cluster/stack.ts"
import { describeHost, type HostSize } from "../docker/engine/description.ts"

/** A node that a simulated cluster is to have. */
export interface PlannedNode extends HostSize {
  readonly name: string
  readonly role: Role
  /** Labels of the node, as `docker node update --label-add` sets them; `labels` are its engine's. */
  readonly nodeLabels?: Readonly<Record<string, string>>
  readonly availability?: Availability
}

const attributes = new WeakMap<PlannedNode, NodeAttributes>()

/** What the scheduler will see of a node. Its ID and address are not known yet. */
export function attributesOf(node: PlannedNode): NodeAttributes {
  const { name, role, nodeLabels = {} } = node
  const known = attributes.get(node) ?? {
    ID: "",
    Description: describeHost(name, node),
    Spec: { Role: role, Labels: nodeLabels },
    Status: {},
  }
  attributes.set(node, known)
  return known
}

/** Nodes named manager1, worker1, ... */
export const nodesOf = (managers: number, workers: number): ReadonlyArray<PlannedNode> => [
  ...Array.from({ length: managers }, (_, i) => ({ name: `manager${i + 1}`, role: "manager" as const })),
  ...Array.from({ length: workers }, (_, i) => ({ name: `worker${i + 1}`, role: "worker" as const })),
]

/** The options for a simulated world with these nodes. */
export function worldOf(nodes: ReadonlyArray<PlannedNode>) {
  const managers = nodes.filter(({ role }) => role === "manager").length
  return {
    managers,
    workers: nodes.length - managers,
    nodes: nodes.map(({ name, role }) => ({ name, role })),
    sizes: Object.fromEntries(
      nodes.map(({ name, role: _, nodeLabels: __, availability: ___, ...size }) => [name, size]),
    ),
  }
}

/** Gives the nodes their labels and availability, once the cluster runs. */
export function prepareNodes(nodes: ReadonlyArray<Omit<PlannedNode, "role">>, ask: ClusterRequest): void {
  const known = ask({ op: "node.list", filters: {} })
  for (const { name, nodeLabels = {}, availability = "active" } of nodes) {
    const node = known.find(({ Description }) => Description.Hostname === name)
    if (node === undefined || (availability === "active" && Object.keys(nodeLabels).length === 0)) continue
    const spec = { ...node.Spec, Labels: { ...node.Spec.Labels, ...nodeLabels }, Availability: availability }
    ask({ op: "node.update", name: node.ID, version: node.Version.Index, spec })
  }
}
