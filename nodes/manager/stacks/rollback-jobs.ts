// Whether a rollback runs a job again. A job that copies a release's assets has to run, and one that dumps a database
// must not. Both fill a volume for others, so only the label distinguishes them for certain. A job without it runs only
// after its output was copied: see scheduler/data/rollback-copies.ts.

import { isJobMode, modeOf } from "../../../core/model/defaults.ts"
import { sourcesLabel } from "../../../core/model/in-place.ts"
import { type RollbackChoice, rollbackChoiceOf, rollbackLabel } from "../../../core/model/labels/rollback-label.ts"
import { dependenciesOf } from "../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import {
  hasSameSources,
  type IsWritten,
  mountsOtherData,
  outputsOf,
  writtenBy,
} from "../../../scheduler/data/job-outputs.ts"
import { changesOnlyLabels } from "../../../scheduler/dependencies/run-once.ts"
import { mayBeOneShot } from "./one-shots.ts"

export interface JobFacts {
  /** The cluster's services once the release is committed. */
  readonly services: ReadonlyArray<ServiceSpec>
  readonly isWritten: IsWritten
}

export interface RollbackFacts extends JobFacts {
  /** The stack's services in the release that is being left. */
  readonly left: ReadonlyArray<ServiceSpec>
  /** The services of the stack's kept releases, newest first. */
  readonly released: ReadonlyArray<ServiceSpec>
}

export type JobRun = "skipped" | "runs by its label" | "runs for its output"

/**
 * The `drydock.rollback` choice for a job. The release being left comes first, so that a label that was added since
 * protects the data.
 */
export const choiceFor = (restored: ServiceSpec, left: ReadonlyArray<ServiceSpec>): RollbackChoice | undefined =>
  rollbackChoiceOf(left.find(({ Name }) => Name === restored.Name)) ?? rollbackChoiceOf(restored)

/**
 * Whether a service has `pre_start` jobs. The label of such a service may be meant only for these jobs, which inherit
 * it.
 */
export const hasInitJobs = (spec: ServiceSpec): boolean =>
  dependenciesOf(spec).some(({ Service }) => Service.startsWith(`${spec.Name}-pre-start-`))

/** Decides whether a job that a rollback changes runs again. `job` is its restored spec. */
export function runInRollback(job: ServiceSpec, { services, isWritten, left, released }: RollbackFacts): JobRun {
  const present = left.find(({ Name }) => Name === job.Name)
  // A job that differs only in the label of its sources is skipped, because a rollback does not restore a checkout's
  // files.
  if (present && changesOnlyLabels(present, job, sourcesLabel)) return "skipped"
  const choice = choiceFor(job, left)
  if (choice !== undefined) return choice === "rerun" ? "runs by its label" : "skipped"

  const outputs = outputsOf(job, services, isWritten)
  if (outputs.length === 0) return "skipped"
  if (!mayCopyData(job, outputs, isWritten) && dependenciesOf(present ?? {}).length === 0) return "runs for its output"

  // With the same image and files, a job that may copy data could only replace its output by a copy of today's data. A
  // job that was removed or renamed is compared with the last one that wrote there.
  const wroteOutput = (spec: ServiceSpec): boolean =>
    isJobMode(modeOf(spec)) && writtenBy(spec, isWritten).some((name) => outputs.includes(name))
  const last = present ?? [...left, ...released].find(wroteOutput) ?? job
  return hasSameSources(last, job) ? "skipped" : "runs for its output"
}

const mayCopyData = (job: ServiceSpec, outputs: ReadonlyArray<string>, isWritten: IsWritten): boolean =>
  dependenciesOf(job).length > 0 || mountsOtherData(job, outputs, isWritten)

export function describeRun(name: string, run: JobRun): string {
  switch (run) {
    case "skipped":
      return `job ${name} does not run again. To run it: --rerun-jobs`
    case "runs by its label":
      return `job ${name} runs again, because it has the label ${rollbackLabel}=rerun`
    case "runs for its output":
      return `job ${name} runs again, because it writes to a volume that the other services only read`
  }
}

/**
 * What a later rollback will do with a service, for a deploy's plan. Undefined if there is nothing to note, as for a
 * job without the label `drydock.rollback` and without output.
 */
export function forecastFor(spec: ServiceSpec, { services, isWritten }: JobFacts): string | undefined {
  const choice = rollbackChoiceOf(spec)
  if (!isJobMode(modeOf(spec))) {
    if (choice === undefined || hasInitJobs(spec)) return undefined
    if (mayBeOneShot({ Spec: spec }))
      return choice === "skip"
        ? `once this script has completed, a rollback does not run it again (${rollbackLabel}: skip)`
        : undefined
    return `${rollbackLabel} has no effect, because this is not a job. To make it one, set deploy.mode to replicated-job`
  }
  if (choice === "rerun") return `a rollback that changes this job runs it again (${rollbackLabel}: rerun)`
  if (choice === "skip") return `a rollback does not run this job again (${rollbackLabel}: skip)`

  // A new job has not written to a project's path yet, so its possible outputs count if it has no certain ones.
  const certain = outputsOf(spec, services, isWritten)
  const outputs = certain.length > 0 ? certain : outputsOf(spec, services, () => true)
  if (outputs.length === 0) return undefined

  const names = outputs.join(", ")
  const start =
    certain.length > 0
      ? `this job fills ${names} for other services, so a rollback`
      : `once this job has written to ${names}, which other services only read, a rollback`
  if (mayCopyData(spec, outputs, isWritten))
    return `${start} runs it again, but only if its image or shipped files change. To decide yourself, add "${rollbackLabel}: skip" (for a dump) or "${rollbackLabel}: rerun" to its deploy.labels`
  return `${start} that changes it runs it again, after making a copy. To keep what it wrote in place, add "${rollbackLabel}: skip" to its deploy.labels`
}
