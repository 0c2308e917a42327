import type { StackSpecs } from "../../compose/index.ts"
import { type AssumedNodes, satisfyConstraints } from "../../sim/assumptions/constraints.ts"
import { assumeHostAccess } from "../../sim/assumptions/host-access.ts"
import { nodesOf, type PlannedNode } from "../../sim/assumptions/nodes.ts"
import { assumeShape } from "../../sim/assumptions/shape.ts"
import type { NodeSetup } from "./node-setup.ts"

/** The nodes that the user's options describe. */
export interface GivenNodes extends NodeSetup {
  readonly managers: number
  readonly workers: number
  /** The nodes that an option names, and that therefore keep their names. */
  readonly named: ReadonlyArray<string>
}

/** The nodes for a file: as the user has described them, and otherwise as the file expects them. */
export function nodesForFile(specs: StackSpecs, guessed: AssumedNodes, given: GivenNodes): AssumedNodes {
  const { name: _, role: __, ...size } = guessed.nodes[0] ?? { name: "", role: "manager" }
  const access = assumeHostAccess(specs)
  const described = nodesOf(given.managers, given.workers).map((node): PlannedNode => {
    const own = given.sizes[node.name]
    const labels = { ...access.labels, ...own?.labels }
    return { ...node, ...size, ...own, labels, nodeLabels: given.labels[node.name] ?? {} }
  })
  const { nodes, assumed } = satisfyConstraints(described, specs, { names: given.named })
  return { nodes, assumed: [...new Set([...guessed.assumed, ...assumeShape(specs), ...assumed, ...access.assumed])] }
}
