// Applies the rule of rollback-jobs.ts to the store.

import { isCheck } from "../../../core/model/check.ts"
import { describeCopy, type RollbackCopy } from "../../../core/model/data/rollback-copy.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { collect, type Work } from "../../../core/work.ts"
import { outputsOf } from "../../../scheduler/data/job-outputs.ts"
import { copiesBefore } from "../../../scheduler/data/rollback-copies.ts"
import { dataOfPath } from "../../../scheduler/volumes/project-files/mounts.ts"
import type { RollbackNote } from "../../protocol/release.ts"
import { hasNewRun, skipRun } from "./migrations.ts"
import { specWork } from "./plan-services.ts"
import { nextReleaseNumber, releasesOf } from "./records.ts"
import { describeRun, forecastFor, type JobFacts, runInRollback } from "./rollback-jobs.ts"
import { type Step, servicesWith } from "./steps.ts"
import type { ReleaseContext } from "./take-step.ts"

function* jobFacts(reader: Reader, own: ReadonlyArray<Service>): Work<JobFacts> {
  // Other stacks matter only as users of a job's volumes.
  const services = own.some(({ JobStatus }) => JobStatus) ? yield* collect(reader.all("services")) : own
  return { services: services.map(({ Spec }) => Spec), isWritten: (path) => dataOfPath(reader, path) !== undefined }
}

/**
 * Starts or skips each new run of a job in a rollback, and returns the sentences that say which. Call it after all
 * steps, because the other services' mounts decide too. `left` has the stack's specs before the steps.
 */
export function* settleJobs(
  context: ReleaseContext,
  steps: ReadonlyArray<Step>,
  left: ReadonlyArray<ServiceSpec>,
): Work<ReadonlyArray<string>> {
  const { tx, stack } = context
  const jobs = servicesWith(steps, "create", "update", "replace", "retry", "keep")
    .flatMap((name) => tx.find("services", "name", name))
    .filter((job) => hasNewRun(tx, job) && rulesOf(job.Spec).awaited === "completion")
  const changed = servicesWith(steps, "create", "update", "replace")
  const released = releasesOf(tx, stack)
    .toReversed()
    .flatMap(({ Services }) => Services)
  const facts = { ...(yield* jobFacts(tx, jobs)), left, released }
  const keeper = { Stack: stack, Release: nextReleaseNumber(tx, stack) }

  const sentences: Array<string> = []
  for (const job of jobs) {
    yield specWork + facts.services.length
    const { Spec, JobStatus } = job
    const run = changed.includes(Spec.Name) ? runInRollback(Spec, facts) : "skipped"
    const outputs = run === "runs for its output" ? outputsOf(Spec, facts.services, facts.isWritten) : []
    const CopyFirst = copiesBefore(Spec, outputs, keeper, context.random)
    if (run === "skipped" || !JobStatus) skipRun(context, job)
    else tx.update("services", { ...job, RollbackRun: JobStatus.JobIteration, CopyFirst })

    // A preview's copies would have other names.
    const copies = CopyFirst.map(context.isPreview ? ({ Of }) => `${Of} is first copied to a new volume` : describeCopy)
    sentences.push(describeRun(Spec.Name, run), ...copies)
  }
  return sentences
}

/** The copies that `settleJobs` has asked for, before their release is recorded. */
export function copiesOfRollback(reader: Reader, stack: string): ReadonlyArray<RollbackCopy> {
  const number = nextReleaseNumber(reader, stack)
  const copies = reader.find("services", "stack", stack).flatMap(({ CopyFirst = [] }) => CopyFirst)
  return copies.filter(({ KeptWith }) => KeptWith.Release === number)
}

/** What a rollback would do with the stack's jobs as they are now. `earlier` has the notes from before a deploy. */
export function* rollbackNotes(
  reader: Reader,
  stack: string,
  earlier: ReadonlyArray<RollbackNote> = [],
): Work<ReadonlyArray<RollbackNote>> {
  const own = reader.find("services", "stack", stack)
  const facts = yield* jobFacts(reader, own)
  const notes: Array<RollbackNote> = []
  for (const { Spec, JobStatus } of own) {
    if (JobStatus) yield specWork + facts.services.length
    const Text = isCheck(Spec) || hasTriggers(Spec) ? undefined : forecastFor(Spec, facts)
    if (Text === undefined) continue
    const IsNew = !earlier.some((note) => note.Service === Spec.Name && note.Text === Text)
    notes.push({ Service: Spec.Name, Text, IsNew })
  }
  return notes.sort((a, b) => (a.Service < b.Service ? -1 : 1))
}
