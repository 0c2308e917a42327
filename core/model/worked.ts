// Whether a version has worked. The leader's verdicts on releases decide that, and everything else asks here.

import type { ReleaseRecord } from "./stack.ts"

type Judged = Pick<ReleaseRecord, "Release">

/** Whether a rollback may choose it. */
export const isGood = ({ Release: { Outcome, Failed } }: Judged): boolean =>
  Outcome ? Outcome.State === "good" : !Failed

/** Whether it has been good at some time. */
export const hasWorked = (record: Judged): boolean => isGood(record) || record.Release.Outcome?.State === "failed later"

/**
 * Whether one version of a service has worked, by the releases that had it. Undefined if they do not say: it was in
 * none, or they have failed for another service. `checks`: the names of the stack's checks, which speak of all services.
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
