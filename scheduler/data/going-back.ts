// Decides whether a command may suggest returning a service that has data to an earlier spec.

import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { complete } from "../../core/work.ts"
import { revisionsOf } from "../orchestrator/revisions.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { writesData } from "./holdings.ts"
import { factsAbout } from "./known-data.ts"
import { hadContainer } from "./past-tasks.ts"
import { takenData } from "./taken-data.ts"

/**
 * The risk to a service's data of returning to an earlier spec, as the end of a sentence. Undefined if there is none.
 */
export function dataRiskOf(reader: Reader, service: Service, earlier: ServiceSpec): string | undefined {
  const since = specsSince(reader, service, earlier)
  if (since.some((spec) => imageOf(spec) !== imageOf(earlier)))
    return "check first that its image can still read the data"

  const facts = complete(factsAbout(reader, [earlier, ...since]))
  // If a later spec simply lacked the volume, it has written nothing there that the earlier spec would miss.
  const hidesData = (spec: ServiceSpec): boolean =>
    takenData([spec], [earlier], facts).some(({ Stake }) => Stake === "data" || writesData(spec))
  return since.some(hidesData) ? "it mounts other data" : undefined
}

/**
 * The specs that may have used a service's data since `earlier`. Old tasks are not kept, so every revision in between
 * counts.
 */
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
