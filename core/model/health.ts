// When a health check runs, and what a node reports while it spares an unhealthy container.

import type { Healthcheck } from "./container-spec.ts"

const second_ns = 1e9
const defaultInterval_ns = 30 * second_ns
export const defaultRetries = 3
const startTime_ns_max = 3_600 * second_ns

/**
 * A node's report that it leaves an unhealthy container running. `Since` says from when, and is absent once the
 * container is healthy. `Number` orders the reports.
 */
export interface SparedSince {
  readonly Number: number
  readonly Since?: string
}

/** Whether a task is unhealthy, and is left running because of a user's command. */
export const isSpared = ({ Status }: { readonly Status: { readonly Spared?: SparedSince } }): boolean =>
  Status.Spared?.Since !== undefined

/**
 * The start period and start interval for a container of a version that has worked. Failures do not count in that
 * period, so it covers all the time that the original check would have allowed. `doublings` is how often the whole time
 * is doubled.
 */
export function earlyChecks(check: Healthcheck, doublings: number): Healthcheck {
  const interval = check.Interval || defaultInterval_ns
  const afterPeriod = ((check.Retries || defaultRetries) - 1) * interval
  const first = (check.StartPeriod ?? 0) + interval + 2 * afterPeriod
  const whole = Math.max(first, Math.min(first * 2 ** doublings, startTime_ns_max))
  return {
    StartPeriod: Math.min(whole - afterPeriod, Number.MAX_SAFE_INTEGER),
    // Check less often once the start time was doubled, because a long recovery needs the CPU more than its check does.
    StartInterval: check.StartInterval || Math.min(interval, (doublings > 0 ? 5 : 1) * second_ns),
  }
}
