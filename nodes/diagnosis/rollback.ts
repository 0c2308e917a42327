import { fromRfc3339 } from "../../core/instant.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import { revisionId } from "../../core/model/revision.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../core/model/stack.ts"
import { isGood } from "../../core/model/worked.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { presentDeploy } from "../../scheduler/orchestrator/revisions.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"
import { shownChanges } from "../manager/history/changes.ts"
import { guardedServices } from "../manager/stacks/outcomes.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import type { Problem, RepairAction } from "../protocol/problem.ts"
import { repairedBy } from "./commands.ts"
import type { ClusterFacts } from "./facts.ts"
import { riskOf } from "./rollback-risk.ts"
import { failureTimes, lastWorkingRevision } from "./working-revision.ts"

/** The parts of a spec that can cause each kind of failure. A rollback that leaves them as they are repairs nothing. */
const suspects = {
  image: ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec?.Image,
  placement: ({ TaskTemplate, EndpointSpec }: ServiceSpec) => ({
    placement: TaskTemplate.Placement,
    reservations: TaskTemplate.Resources?.Reservations,
    endpoint: EndpointSpec,
  }),
  mounts: mountsOf,
  ports: ({ EndpointSpec }: ServiceSpec) => EndpointSpec,
  container: ({ TaskTemplate, EndpointSpec }: ServiceSpec) => ({ ...TaskTemplate, ForceUpdate: 0, EndpointSpec }),
}

export type Suspect = keyof typeof suspects

/**
 * Puts a rollback before a problem's advice, if the last change is to blame, an earlier spec has worked, and going back
 * is safe. If it is not safe, the evidence says why.
 */
export function* withRollback(facts: ClusterFacts, service: Service, part: Suspect, problem: Problem): Work<Problem> {
  const { reader } = facts
  const rollBack = (target: string, action: RepairAction): Problem => ({
    ...problem,
    ...repairedBy(`return to ${target}, which worked. Then ${problem.Advice}`, action),
  })
  const { Name } = service.Spec
  const stack = stackNameOf(service.Spec) ?? ""
  const releases = releasesOf(reader, stack)
  const last = releases.at(-1)
  const helps = (spec: ServiceSpec): boolean => !isEqualSpec([suspects[part](spec)], [suspects[part](service.Spec)])

  const isUndoneAnyway =
    last?.Release.Outcome?.Undo?.State === "pending" || guardedServices(reader, stack).includes(Name)
  const isOfBadRelease = last !== undefined && !isGood(last) && hasBrought(last, service)
  if (facts.listed || isUndoneAnyway || !(isOfBadRelease || hasFailedInUpdate(reader, service))) return problem

  // The services of a release belong together, so they are rolled back together. If the last release is itself a
  // rollback, no release after its target is offered: the user or the leader has just left those.
  const newest = last?.Release.Restores ?? Number.POSITIVE_INFINITY
  const good = releases.findLast((record) => isOfBadRelease && isGood(record) && record.Release.Number <= newest)
  const before = good?.Services.find((spec) => spec.Name === Name)
  if (good && before && helps(before) && (yield* isSafeRelease(facts, good))) {
    const Release = good.Release.Number
    return rollBack(`release ${Release}`, {
      Type: "roll-back-stack",
      Stack: stack,
      Release,
    })
  }

  const revision = yield* lastWorkingRevision(reader, service)
  if (revision === undefined || !helps(revision.Spec)) return problem
  const { Revision } = revision.Deploy
  const risk = riskOf(facts, service, revision.Spec)
  if (risk !== undefined)
    return { ...problem, Evidence: [`revision ${Revision} worked, but ${risk}`, ...problem.Evidence] }
  return rollBack(`revision ${Revision}`, {
    Type: "roll-back-service",
    Service: Name,
    Revision,
  })
}

/** The most settings that are named as the last change of a service. */
const changes_max = 4

/** The evidence of what the last revision has changed, if the failure began with it. Values may be secret, and are left out. */
export function lastChangeOf({ reader, listed: isPartial }: ClusterFacts, service: Service): ReadonlyArray<string> {
  if (isPartial || !hasFailedInUpdate(reader, service)) return []
  const { Revision, TasksRevision = Revision } = presentDeploy(service)
  const before = reader.get("revisions", revisionId(service.ID, TasksRevision - 1))?.Spec
  const paths = (before ? shownChanges(reader, before, service.Spec) : []).flatMap(({ Path }) =>
    Path.startsWith("TaskTemplate.") ? Path.replace(/^TaskTemplate\.(ContainerSpec\.)?/, "") : [],
  )
  const more = paths.length > changes_max ? ` and ${paths.length - changes_max} more` : ""
  return paths.length === 0
    ? []
    : [`revision ${TasksRevision} has changed ${paths.slice(0, changes_max).join(", ")}${more}`]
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
