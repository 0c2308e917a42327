import type { Work } from "../../core/files/work.ts"
import { fromRfc3339 } from "../../core/instant.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { Node } from "../../core/model/node.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../core/model/stack.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { revisionsOf } from "../../scheduler/orchestrator/revisions.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"
import { acceptsNode } from "../../scheduler/volumes/binding.ts"
import { guardedServices } from "../manager/stacks/outcomes.ts"
import { isGood, releasesOf } from "../manager/stacks/records.ts"
import { type Remedy, repairedBy } from "./commands.ts"
import { hadContainer, nodesWithData, writesData } from "./data.ts"
import { type ClusterFacts, isOpen } from "./facts.ts"
import { failureTimes, lastWorkingRevision } from "./working-revision.ts"

/** The parts of a spec that can cause each kind of failure. A rollback that leaves them as they are repairs nothing. */
const suspects = {
  image: ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec?.Image,
  placement: ({ TaskTemplate, EndpointSpec }: ServiceSpec) => ({
    placement: TaskTemplate.Placement,
    reservations: TaskTemplate.Resources?.Reservations,
    endpoint: EndpointSpec,
  }),
  container: ({ TaskTemplate, EndpointSpec }: ServiceSpec) => ({ ...TaskTemplate, ForceUpdate: 0, EndpointSpec }),
}

/** `advice`, and a rollback if the last change is to blame, an earlier spec has worked, and the way back is safe. */
export function* rollbackFor(
  facts: ClusterFacts,
  service: Service,
  part: keyof typeof suspects,
  advice: string,
): Work<Remedy> {
  const { reader } = facts
  const { Name } = service.Spec
  const stack = stackNameOf(service.Spec) ?? ""
  const releases = releasesOf(reader, stack)
  const last = releases.at(-1)
  const helps = (spec: ServiceSpec): boolean => !isEqualSpec([suspects[part](spec)], [suspects[part](service.Spec)])

  const isUndoneAnyway =
    last?.Release.Outcome?.Undo?.State === "pending" || guardedServices(reader, stack).includes(Name)
  const isOfBadRelease = last !== undefined && !isGood(last) && hasBrought(last, service)
  if (facts.listed || isUndoneAnyway || !(isOfBadRelease || hasFailedInUpdate(reader, service)))
    return { Advice: advice }

  // The services of a release belong together, so they go back together.
  const good = isOfBadRelease ? releases.findLast(isGood) : undefined
  const before = good?.Services.find((spec) => spec.Name === Name)
  if (good && before && helps(before) && (yield* isSafeRelease(facts, good))) {
    const Release = good.Release.Number
    return repairedBy(`return to release ${Release}, which worked. Then ${advice}`, {
      Type: "roll-back-stack",
      Stack: stack,
      Release,
    })
  }

  const revision = yield* lastWorkingRevision(reader, service)
  if (revision === undefined || !helps(revision.Spec)) return { Advice: advice }
  const { Revision } = revision.Deploy
  const risk = riskOf(facts, service, revision.Spec)
  if (risk !== undefined) return { Advice: `${advice}. Revision ${Revision} worked, but ${risk}` }
  return repairedBy(`return to revision ${Revision}, which worked. Then ${advice}`, {
    Type: "roll-back-service",
    Service: Name,
    Revision,
  })
}

const hasBrought = ({ Release, Services }: ReleaseRecord, { Spec }: Service): boolean =>
  Release.Updated.includes(Spec.Name) &&
  Services.some(({ Name, TaskTemplate }) => Name === Spec.Name && isEqualSpec(TaskTemplate, Spec.TaskTemplate))

function hasFailedInUpdate(reader: Reader, service: Service): boolean {
  const { State, StartedAt, CompletedAt } = service.UpdateStatus ?? {}
  if (State !== "completed") return State === "updating" || State === "paused" || State === "rollback_paused"
  // With failure_action: continue, an update completes whatever happens.
  if (StartedAt === undefined || CompletedAt === undefined) return false
  return failureTimes(reader, service).some((at) => at > fromRfc3339(StartedAt) && at <= fromRfc3339(CompletedAt))
}

function* isSafeRelease(facts: ClusterFacts, { Stack, Services }: ReleaseRecord): Work<boolean> {
  for (const service of facts.reader.find("services", "stack", Stack)) {
    const before = Services.find(({ Name }) => Name === service.Spec.Name)
    // The rollback would remove a service that the release lacks.
    if (before === undefined) return false
    if (!isEqualSpec(before, service.Spec) && riskOf(facts, service, before) !== undefined) return false
    yield
  }
  return true
}

/** What speaks against giving a service this earlier spec, as the end of a sentence. */
function riskOf(facts: ClusterFacts, service: Service, earlier: ServiceSpec): string | undefined {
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
  if (since.some((spec) => suspects.image(spec) !== suspects.image(earlier)))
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
