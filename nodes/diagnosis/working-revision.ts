import { fromRfc3339, type Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { isCheck } from "../../core/model/check.ts"
import type { RevisionRecord } from "../../core/model/revision.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { specId } from "../../core/model/task.ts"
import { verdictOn } from "../../core/model/worked.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { monitorOf } from "../../scheduler/condition/condition.ts"
import { presentDeploy, revisionsOf } from "../../scheduler/orchestrator/revisions.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"
import { isOwnFailure, recordsOfService } from "../manager/history/records.ts"
import { releasesOf } from "../manager/stacks/records.ts"

/** When tasks of a service have failed by themselves, as far as the history goes back. */
export const failureTimes = (reader: Reader, { ID, Spec }: Service): ReadonlyArray<Instant> =>
  recordsOfService(reader, Spec.Name, ["incidents"])
    .filter(({ Event }) => Event.Kind === "task" && Event.ServiceID === ID && isOwnFailure(Event.Cause))
    .map(({ CreatedAt }) => fromRfc3339(CreatedAt))

/**
 * The latest revision that the cluster has seen working, and whose tasks differ from the present one's. A job has no
 * such revision. A revision that somebody has left for an earlier one never counts: it had a fault, although its tasks
 * may have run.
 */
export function* lastWorkingRevision(reader: Reader, service: Service): Work<RevisionRecord | undefined> {
  if (service.JobStatus) return undefined
  const revisions = revisionsOf(reader, service.ID)
  const firstUseOf = (spec: ServiceSpec): number => revisions.findIndex(({ Spec }) => haveSameTasks(Spec, spec))
  const hasReturned = firstUseOf(service.Spec) >= 0

  let until = fromRfc3339(presentDeploy(service).At)
  let returnedTo = hasReturned ? firstUseOf(service.Spec) : revisions.length
  let hasPassedOthers = false
  for (const revision of revisions.toReversed()) {
    const isPresent = haveSameTasks(revision.Spec, service.Spec)
    const firstUse = firstUseOf(revision.Spec)
    const hasRun = revision.Spec.Mode?.Replicated?.Replicas !== 0
    const isCandidate = hasRun && (isPresent ? hasPassedOthers : firstUse <= returnedTo)
    // If the service has gone back to a version that worked, and fails all the same, no version is the cause.
    if (isCandidate && (verdictOfReleases(reader, revision.Spec) ?? hasRunWell(reader, service, revision, until)))
      return isPresent ? undefined : revision

    hasPassedOthers ||= !isPresent
    returnedTo = Math.min(returnedTo, firstUse)
    until = fromRfc3339(revision.Deploy.At)
    yield
  }
  return undefined
}

const haveSameTasks = (one: ServiceSpec, other: ServiceSpec): boolean =>
  isEqualSpec(one.TaskTemplate, other.TaskTemplate) && isEqualSpec(one.EndpointSpec, other.EndpointSpec)

function verdictOfReleases(reader: Reader, spec: ServiceSpec): boolean | undefined {
  const hasIt = ({ Name, TaskTemplate }: ServiceSpec): boolean =>
    Name === spec.Name && isEqualSpec(TaskTemplate, spec.TaskTemplate)
  const releases = releasesOf(reader, stackNameOf(spec) ?? "").filter(({ Services }) => Services.some(hasIt))
  const checks = releases.flatMap(({ Services }) => Services.filter(isCheck)).map(({ Name }) => Name)
  return verdictOn(spec.Name, releases, checks)
}

/** Whether a revision that no release has judged has run well. `until` is when the next one replaced it. */
function hasRunWell(reader: Reader, service: Service, { Spec, Deploy }: RevisionRecord, until: Instant): boolean {
  const since = fromRfc3339(Deploy.At)
  const isDuring = (at: Instant): boolean => at > since && at <= until
  const hasFailed = failureTimes(reader, service).some(isDuring)

  const stillRuns = reader
    .find("specs", "service", service.ID)
    .filter((record) => isEqualSpec(record.Spec, Spec.TaskTemplate))
    .flatMap(({ SpecVersion }) => reader.find("tasks", "spec", specId(service.ID, SpecVersion)))
    .some(({ Status, DesiredState }) => Status.State === "running" && DesiredState === "running")
  if (stillRuns) return true

  // A long crash loop pushes earlier failures out of the history.
  const incidents = recordsOfService(reader, Spec.Name, ["incidents"])
  if (hasFailed || incidents.length >= limits.historyEventsPerGroup) return false

  const records = recordsOfService(reader, Spec.Name, ["deploys", "rollouts"])
  if (Deploy.Action !== "create" && Deploy.TasksRevision !== 1) {
    return records.some(
      ({ Event, CreatedAt }) =>
        Event.Kind === "service" && Event.Action.endsWith("completed") && isDuring(fromRfc3339(CreatedAt)),
    )
  }
  // No update watches the first tasks. They must have had a node, and have lasted for an update's monitor period.
  const wasPlaced = records.some(
    ({ Event }) => Event.Kind === "task" && Event.Cause === Deploy.Revision + 1 && Event.Stopped?.Node !== undefined,
  )
  return wasPlaced && until - fromRfc3339(service.CreatedAt) >= monitorOf(Spec)
}
