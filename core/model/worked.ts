// Whether a version has worked. The leader's verdicts on releases decide that, and everything else asks here.

import type { ReleaseOutcome, ReleaseRecord } from "./stack.ts"

type Judged = Pick<ReleaseRecord, "Release">

/** Whether a release is good, so that a rollback may choose it. */
export const isGood = ({ Release: { Outcome } }: Judged): boolean => Outcome === undefined || Outcome.State === "good"

/** Whether a release has failed, at once or later. */
export const hasFailed = ({ Outcome }: { readonly Outcome?: ReleaseOutcome | undefined }): boolean =>
  Outcome?.State === "failed" || Outcome?.State === "failed later"

/** Whether a release has been good at some time. */
export const hasWorked = (record: Judged): boolean => isGood(record) || record.Release.Outcome?.State === "failed later"

/**
 * Whether one version of a service has worked, by the releases that had it. Undefined if they do not show it: the
 * version was in none, or they failed because of another service. `checks` names the stack's checks, whose failure
 * counts against every service.
 */
export function verdictOn(
  service: string,
  releases: ReadonlyArray<Judged>,
  checks: ReadonlyArray<string>,
): boolean | undefined {
  if (releases.some(isGood)) return true
  const blamed = releases
    .flatMap(({ Release }) => Release.Outcome?.Failures ?? [])
    .filter(({ Verdict }) => Verdict === "failed")
  return blamed.some(({ Name }) => Name === service || checks.includes(Name)) ? false : undefined
}
