import type { Node } from "../../core/model/node.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { dataRiskOf } from "../../scheduler/data/going-back.ts"
import { nodesWithData } from "../../scheduler/data/whereabouts.ts"
import { acceptsNode } from "../../scheduler/volumes/users.ts"
import { type ClusterFacts, isOpen } from "./facts.ts"

/** The risk of giving a service this earlier spec, as the end of a sentence. */
export function riskOf(facts: ClusterFacts, service: Service, earlier: ServiceSpec): string | undefined {
  const { reader } = facts
  const removed = referencesOf(earlier).find(({ kind, id }) => !reader.get(`${kind}s`, id))
  if (removed) return `its ${removed.kind} ${removed.name} was removed`

  const withData = [...nodesWithData(reader, service)].map((id) => reader.get("nodes", id))
  const suits = (node: Node | undefined): boolean =>
    isOpen(facts, node) && acceptsNode({ ...service, Spec: earlier }, node)
  if (!withData.every(suits)) return "it could not run on the node that has its data"
  if (![...reader.all("nodes")].some(suits)) return "no available node suits it now"
  return withData.length === 0 ? undefined : dataRiskOf(reader, service, earlier)
}
