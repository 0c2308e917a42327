import { mountsOf } from "../../core/model/mounts.ts"
import type { Node } from "../../core/model/node.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { hadContainer, nodesWithData, writesData } from "../../scheduler/data/whereabouts.ts"
import { revisionsOf } from "../../scheduler/orchestrator/revisions.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"
import { acceptsNode } from "../../scheduler/volumes/binding.ts"
import { type ClusterFacts, isOpen } from "./facts.ts"

/** What speaks against giving a service this earlier spec, as the end of a sentence. */
export function riskOf(facts: ClusterFacts, service: Service, earlier: ServiceSpec): string | undefined {
  const { reader } = facts
  const removed = referencesOf(earlier).find(({ kind, id }) => !reader.get(`${kind}s`, id))
  if (removed) return `its ${removed.kind} ${removed.name} was removed`

  const withData = [...nodesWithData(reader, service)].map((id) => reader.get("nodes", id))
  const suits = (node: Node | undefined): boolean =>
    isOpen(facts, node) && acceptsNode({ ...service, Spec: earlier }, node)
  if (!withData.every(suits)) return "it could not run on the node that has its data"
  if (![...reader.all("nodes")].some(suits)) return "no available node suits it now"
  if (withData.length === 0) return undefined

  const since = specsSince(reader, service, earlier)
  if (since.some((spec) => imageOf(spec) !== imageOf(earlier)))
    return "check first that its image can still read the data"
  const places = (spec: ServiceSpec) => mountsOf(spec).map(({ Source, Target }) => ({ Source, Target }))
  const hasOtherData = since.some((spec) => writesData(spec) && !isEqualSpec(places(earlier), places(spec)))
  return hasOtherData ? "it mounts other data" : undefined
}

/** The specs that may have had a service's data after `earlier`. Old tasks are not kept, so every revision in between counts. */
function specsSince(reader: Reader, { ID, Spec }: Service, earlier: ServiceSpec): ReadonlyArray<ServiceSpec> {
  const specs = revisionsOf(reader, ID).map((revision) => revision.Spec)
  const start = specs.findLastIndex(({ TaskTemplate }) => isEqualSpec(TaskTemplate, earlier.TaskTemplate))
  const between = specs.slice(start + 1)

  const hasRun = reader
    .find("tasks", "service", ID)
    .some((task) => hadContainer(task) && isEqualSpec(specOf(reader, task), Spec.TaskTemplate))
  return hasRun ? [...between, Spec] : between
}

const imageOf = ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec?.Image
