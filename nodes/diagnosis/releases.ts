import { fromRfc3339, minutes } from "../../core/instant.ts"
import type { Service } from "../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../core/model/stack.ts"
import { hasFailed } from "../../core/model/worked.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { each, type Work } from "../../core/work.ts"
import { hasCompleted, hasEndedByItself } from "../../scheduler/condition/slot.ts"
import { latestOf } from "../../scheduler/tasks.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"
import { describeIncident } from "../manager/history/words.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, named, ofService } from "./facts.ts"
import { describeEnd, incidentOf } from "./task-end.ts"

/** How long an automatic rollback is listed. It leaves a cluster that works, so afterwards only the history has it. */
const news_ms = minutes(60)

/** Releases and updates that have failed, where none of the `known` problems shows that. */
export function* releaseProblems(facts: ClusterFacts, known: ReadonlyArray<Problem>): Work<ReadonlyArray<Problem>> {
  const { reader, now } = facts
  const unwell = new Set(known.flatMap(({ Services }) => Services))
  const isNews = (at: string): boolean => now - fromRfc3339(at) < news_ms
  const problems: Array<Problem> = []

  const stacks = new Set<string>()
  yield* each(reader.all("services"), (service) => {
    stacks.add(stackNameOf(service.Spec) ?? "")
    // Only an automatic rollback is a problem. It leaves no `PreviousSpec`, whereas one that a user asks for does.
    const { UpdateStatus, PreviousSpec, Deploy, UpdatedAt } = service
    const isRolledBack = UpdateStatus?.State === "rollback_started" || UpdateStatus?.State === "rollback_completed"
    if (isRolledBack && !PreviousSpec && isNews(Deploy?.At ?? UpdatedAt))
      problems.push(rolledBackUpdate(reader, service))
  })

  yield* each(stacks, (stack) => {
    const releases = releasesOf(reader, stack)
    const last = releases.at(-1)
    if (last === undefined) return
    const undone = releases.find(({ Release }) => Release.Number === last.Release.Undoes)
    if (undone && isNews(last.CreatedAt)) problems.push(undoneRelease(reader, undone, last.CreatedAt))
    if (isStillFailed(last) && !reader.find("services", "stack", stack).some(({ Spec }) => unwell.has(Spec.Name)))
      problems.push(failedRelease(last))
  })
  return problems
}

/**
 * Whether a release still counts as failed. One that failed only later counts only if a service was rolled back,
 * because a service's own problems show whether its crashes are over.
 */
const isStillFailed = ({ Release: { Outcome } }: ReleaseRecord): boolean =>
  hasFailed({ Outcome }) &&
  (Outcome?.State !== "failed later" || (Outcome.Failures ?? []).some(({ Verdict }) => Verdict === "rolled back"))

/** The problem of a failed release whose services all run, but perhaps not in the same version. */
const failedRelease = ({ Stack, Release }: ReleaseRecord): Problem => ({
  ...about("release", named("stack", Stack)),
  Cause: `release ${Release.Number} of ${Stack} failed`,
  Evidence: Release.Outcome?.Reason ? [Release.Outcome.Reason] : [],
  Advice: "deploy the stack again or roll it back, so that all its services run one release",
})

function undoneRelease(reader: Reader, record: ReleaseRecord, undoneAt: string): Problem {
  const { Cause, ...failed } = failedRelease(record)
  const Services = (record.Release.Outcome?.Failures ?? []).map(({ Name }) => Name)
  const service = serviceNamed(reader, Services[0] ?? "")
  const end = service && lastFailure(reader, service, record.CreatedAt, undoneAt)
  return {
    ...failed,
    ID: `${failed.ID} undone`,
    Level: "warning",
    Services,
    Advice: "correct the file, and deploy again",
    ...end,
    Cause: `${Cause} and was rolled back${end ? `: ${Services[0]}: ${end.Cause}` : ""}`,
  }
}

function rolledBackUpdate(reader: Reader, service: Service): Problem {
  const { Spec, UpdateStatus, Deploy } = service
  const end = lastFailure(reader, service, UpdateStatus?.StartedAt, Deploy?.At)
  const reason = end?.Cause ?? (Deploy?.Failed && describeIncident(Deploy.Failed.Cause))
  return {
    ...about("release", ofService(service)),
    Level: "warning",
    Advice: "correct the service, and update it again",
    ...end,
    Cause: `the update of ${Spec.Name} was rolled back${reason ? `: ${reason}` : ""}`,
  }
}

/**
 * Describes how the last failed task of a service ended, among those that were created from `since` until before the
 * rollback. The tasks of the rollback, and their later troubles, were not its cause.
 */
function lastFailure(
  reader: Reader,
  service: Service,
  since = "",
  rolledBackAt = "",
): ReturnType<typeof describeEnd> | undefined {
  const failed = reader
    .find("tasks", "service", service.ID)
    .filter((task) => hasEndedByItself(task) && !hasCompleted(service.Spec, task) && specOf(reader, task))
    .filter(
      ({ CreatedAt }) =>
        !(Date.parse(CreatedAt) < Date.parse(since) || Date.parse(CreatedAt) >= Date.parse(rolledBackAt)),
    )
  const task = latestOf(failed)
  return task && describeEnd(reader, service, incidentOf(reader, task), task)
}
