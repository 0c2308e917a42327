// Draws conclusions from the runs of the checks. Each list has the runs of one check, the oldest first.

import type { Instant, Millis } from "../../../core/instant.ts"
import type { RunResult } from "./check-runs.ts"

export interface Run extends RunResult {
  readonly startedAt: Instant
  readonly endedAt: Instant
}

export interface Outage {
  /** The time in which at least one check failed. */
  readonly failed_ms: Millis
  /** The time in which no check failed, but one could not run. */
  readonly unchecked_ms: Millis
}

/** Measures the outage between two times. A run's verdict holds from its start to the start of the next. */
export function outageBetween(checks: ReadonlyArray<ReadonlyArray<Run>>, from: Instant, to: Instant): Outage {
  const starts = checks.flat().flatMap(({ startedAt }) => (startedAt > from && startedAt < to ? startedAt : []))
  const moments = [from, ...starts.sort((a, b) => a - b)]
  let [failed_ms, unchecked_ms] = [0, 0]
  for (const [i, moment] of moments.entries()) {
    const verdicts = checks.map((runs) => runs.findLast(({ startedAt }) => startedAt <= moment)?.verdict)
    const span = (moments[i + 1] ?? to) - moment
    if (verdicts.includes("failed")) failed_ms += span
    else if (verdicts.includes("not run")) unchecked_ms += span
  }
  return { failed_ms, unchecked_ms }
}

/** How many of the last runs have passed, of those that began at `since` or later. */
export const passesSince = (runs: ReadonlyArray<Run>, since: Instant): number =>
  runs.length - 1 - runs.findLastIndex(({ verdict, startedAt }) => verdict !== "passed" || startedAt < since)
