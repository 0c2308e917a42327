// Decides which orchestrator runs a stack, if the user has not said so.

import { mappingOf, type Node, nodeAt } from "../../compose/document.ts"

/** The keys of a service that Drydock runs on a cluster, and Docker's swarm does not. */
const drydockKeys = ["pre_start", "post_start", "pre_stop"]

/** The first of Drydock's own labels or keys in these files, worded to follow "it has". */
export function signOfDrydock(roots: ReadonlyArray<Node>): string | undefined {
  const entriesOf = (section: string): ReadonlyArray<Node> =>
    roots.flatMap((root) => [...mappingOf(nodeAt(root, [section])).values()].map(({ node }) => node))
  const label = ["services", "volumes", "networks"]
    .flatMap(entriesOf)
    .flatMap((entry) => [nodeAt(entry, ["deploy", "labels"]), nodeAt(entry, ["labels"])])
    .flatMap(labelNames)
    .find((name) => name.startsWith("drydock."))
  if (label !== undefined) return `the label ${label}`
  return drydockKeys.find((key) => entriesOf("services").some((service) => nodeAt(service, [key])))
}

/** The names in a mapping of labels, or in a list of NAME=VALUE. */
function labelNames(labels: Node | undefined): ReadonlyArray<string> {
  if (labels?.kind !== "sequence") return [...mappingOf(labels).keys()]
  return labels.items.flatMap((item) => (item.kind === "scalar" ? String(item.value).split("=", 1) : []))
}
