// Gives a running cluster what a file expects of it, as far as requests to a manager can.

import type { StackConfig, StackSpecs } from "../../compose/index.ts"
import { nodeName } from "../../core/model/node.ts"
import type { ClusterRequest } from "../cluster/stack.ts"
import { satisfyConstraints } from "./constraints.ts"
import { createExternals, describeExternals } from "./externals.ts"
import { assumeHosts } from "./hosts.ts"
import { type PlannedNode, prepareNodes } from "./nodes.ts"
import type { Assumptions } from "./words.ts"

/** Creates a stack's missing external objects, and adds the node labels that it asks for. Returns what it assumed. */
export function supplyCluster(
  specs: StackSpecs,
  config: Pick<StackConfig, "volumes">,
  ask: ClusterRequest,
): Assumptions {
  const all = ask({ op: "node.list", filters: {} }).toSorted((a, b) => (nodeName(a) < nodeName(b) ? -1 : 1))
  const present = all.map(
    (node): PlannedNode => ({
      name: nodeName(node),
      role: node.Spec.Role,
      nodeLabels: node.Spec.Labels ?? {},
      labels: node.Description.Engine.Labels ?? {},
      availability: node.Spec.Availability,
      ...node.Description.Resources,
    }),
  )
  const { nodes, assumed } = satisfyConstraints(present, specs, { hosts: true })
  prepareNodes(
    nodes.filter((node) => !present.includes(node)),
    ask,
  )
  return [
    describeExternals(createExternals(specs, ask, { hasValidConfigs: true }), config),
    assumed,
    ...assumeHosts(specs),
  ]
}

/** Docker's words for something that a file expects, and that is missing. */
const isMissing =
  /(secret|config) not found: |is declared as external|no such file or directory|required variable \w+ is missing/

/** Adds the option `assume` to the message of a test's failed deploy, if it would supply what is missing. */
export const withAssumeHint = (message: string): string =>
  isMissing.test(message)
    ? `${message.trimEnd()}\n\nTo have the simulation supply what the file expects, deploy with { assume: true }`
    : message

/** Throws unless `assume` is a boolean, and if it is true in a dry run, because stand-ins change the cluster. */
export function checkAssume(assume: unknown, isDryRun: boolean): void {
  if (typeof assume !== "boolean") throw new TypeError("assume is true or false")
  if (assume && isDryRun) throw new TypeError("assume creates objects and labels, so it cannot be part of a dry run")
}
