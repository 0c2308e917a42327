import { fromRfc3339, minutes } from "../../core/instant.ts"
import { isCheck } from "../../core/model/check.ts"
import { revisionId } from "../../core/model/revision.ts"
import type { Service } from "../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../core/model/stack.ts"
import { hasFailed } from "../../core/model/worked.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { each, type Work } from "../../core/work.ts"
import { checkStateOf } from "../../scheduler/condition/check.ts"
import { outlooks } from "../../scheduler/condition/condition.ts"
import { conditionIn } from "../../scheduler/condition/in-store.ts"
import { hasCompleted, hasEndedByItself } from "../../scheduler/condition/slot.ts"
import { presentDeploy, revisionsOf } from "../../scheduler/orchestrator/revisions.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"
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

  for (const stack of stacks) {
    yield
    const releases = releasesOf(reader, stack)
    const last = releases.at(-1)
    if (last === undefined) continue
    const undone = releases.find(({ Release }) => Release.Number === last.Release.Undoes)
    if (undone && isNews(last.CreatedAt)) problems.push(undoneRelease(reader, undone, last.CreatedAt))
    if (!isStillFailed(last) || reader.find("services", "stack", stack).some(({ Spec }) => unwell.has(Spec.Name)))
      continue
    if (!(yield* hasRecovered(facts, last))) problems.push(failedRelease(last))
  }
  return problems
}

/**
 * Whether a release has only been slow or has lost a task on its way, and all its services now run as it specifies. Its
 * checks and jobs must have completed, because a failed release skips them.
 */
function* hasRecovered({ reader, now }: ClusterFacts, { Release, Services }: ReleaseRecord): Work<boolean> {
  const { Failures = [] } = Release.Outcome ?? {}
  if (Failures.length === 0 || Failures.some(({ Verdict }) => Verdict !== "paused" && Verdict !== "timed out"))
    return false
  for (const spec of Services) {
    const service = serviceNamed(reader, spec.Name)
    if (service === undefined || !isEqualSpec(spec.TaskTemplate, service.Spec.TaskTemplate)) return false
    const condition = yield* conditionIn(reader, service, now)
    if (outlooks[condition.state] !== "well") return false
    if (isCheck(spec) && checkStateOf(service, condition).state !== "passed") return false
  }
  return true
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
  Advice: "deploy the stack again, so that all its services run one release. Or roll it back",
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
    Advice:
      (service && adviceAfterRollback(reader, service, record.CreatedAt)) ?? "correct the file. Then deploy again",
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
    Advice: adviceAfterRollback(reader, service, Deploy?.At) ?? "correct the service. Then update it again",
    ...end,
    Cause: `the update of ${Spec.Name} was rolled back${reason ? `: ${reason}` : ""}`,
  }
}

/**
 * The advice for the failure that has made the managers roll a service back, at `since` or later. The revision records
 * that failure, whereas a task that never had a container is soon removed.
 */
function adviceAfterRollback(reader: Reader, service: Service, since = ""): string | undefined {
  const deploys = [...revisionsOf(reader, service.ID).map(({ Deploy }) => Deploy), presentDeploy(service)]
  const rollback = deploys.findLast(({ Failed, At }) => Failed && !(Date.parse(At) < Date.parse(since)))
  const Spec = rollback && reader.get("revisions", revisionId(service.ID, rollback.Revision - 1))?.Spec
  return rollback?.Failed && Spec && describeEnd(reader, { ...service, Spec }, rollback.Failed.Cause, undefined).Advice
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
