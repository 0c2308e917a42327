// Decides which due times of a schedule start a run. A clock may be set far ahead and then back, so remembering only
// the last started time would silence a schedule until the clock got there again. Spans of started times are kept
// instead.

import type { NextDue } from "../../core/cron.ts"
import { type Instant, minutes } from "../../core/instant.ts"
import type { Span } from "../../core/model/job-runs.ts"

const spans_max = 8

/**
 * How late a run may start and still be on time. A due time names a whole minute, so an election does not make it late.
 */
export const onTime_ms = minutes(1)

export function nextUnstarted(nextDue: NextDue, started: ReadonlyArray<Span>, after: Instant): Instant {
  let due = nextDue(after)
  for (const [first, last] of started) if (first <= due && due <= last) due = nextDue(last)
  return due
}

/** Adds a due time to the sorted spans of started times. If there are too many, the closest two become one. */
export function withStarted(nextDue: NextDue, started: ReadonlyArray<Span>, due: Instant): ReadonlyArray<Span> {
  const before = started.findLast(([, last]) => last < due)
  const own: Span = [before && nextDue(before[1]) === due ? before[0] : due, due]
  const spans = [...started.filter(([first]) => first !== own[0]), own].sort(([a], [b]) => a - b)
  if (spans.length <= spans_max) return spans

  // The gap after the new span is never closed, because it holds the due times that come next.
  const gaps = spans.map((span, index) => ((span === own ? undefined : spans[index + 1]?.[0]) ?? Infinity) - span[1])
  const closest = gaps.indexOf(Math.min(...gaps))
  const ends = spans.slice(closest, closest + 2).flat()
  return spans.toSpliced(closest, 2, [Math.min(...ends), Math.max(...ends)])
}

export interface DueTimes {
  /** The due time of this minute. */
  readonly onTime?: Instant
  /** The first due time whose minute is over. */
  readonly late?: Instant
}

export function dueTimes(nextDue: NextDue, started: ReadonlyArray<Span>, next: Instant, now: Instant): DueTimes {
  if (now < next) return {}
  if (now - next < onTime_ms) return { onTime: next }
  const recent = nextUnstarted(nextDue, started, now - onTime_ms)
  return { late: next, ...(recent <= now && { onTime: recent }) }
}
