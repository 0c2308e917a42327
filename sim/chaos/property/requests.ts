import { type Millis, seconds } from "../../../core/instant.ts"
import { type Duration, toMillis } from "../../cluster/arguments.ts"
import type { TrafficReport } from "../../ports/tally.ts"
import { startTraffic, type Traffic, type TrafficOptions } from "../../ports/traffic.ts"
import { type Check, CheckMisuse, watchRecovery } from "./check.ts"
import type { ClusterRun } from "./target.ts"

/** The longest that traffic waits for the cluster to converge after the faults. */
const convergence_ms: Millis = seconds(600)

/**
 * Checks that no request of `cluster.traffic(url, options)` fails, from the first step until the cluster has converged
 * after the last, or the wait for that has timed out.
 */
export const noLostRequests = (url: string, options: TrafficOptions = {}): Check<ClusterRun> =>
  trafficCheck("no lost requests", url, options, 0, ({ failed }) =>
    failed > 0 ? `a request to ${url} failed` : undefined,
  )

/**
 * As `noLostRequests`, but requests may fail as long as no outage is longer than `limit`. At least one request must
 * succeed.
 */
export function outageAtMost(url: string, limit: Duration, options: TrafficOptions = {}): Check<ClusterRun> {
  const limit_ms = toMillis("outageAtMost", limit)
  if (!Number.isFinite(limit_ms)) throw new TypeError("outageAtMost takes a finite duration")
  return trafficCheck("longest outage", url, options, limit_ms, ({ good, longestOutage_ms }, isFinal) => {
    if (longestOutage_ms > limit_ms) return `${url} was down for more than ${limit_ms} ms`
    // A run may be shorter than the limit.
    return isFinal && good === 0 ? `no request to ${url} succeeded` : undefined
  })
}

function trafficCheck(
  name: string,
  url: string,
  options: TrafficOptions,
  allowedOutage_ms: Millis,
  problemIn: (report: TrafficReport, isFinal: boolean) => string | undefined,
): Check<ClusterRun> {
  const judge = (report: TrafficReport, isFinal: boolean): string | undefined => {
    const problem = problemIn(report, isFinal)
    return problem && `${problem} (${Object.keys(report.failures).join(", ")})`
  }

  // A longer gap between two good responses is an outage, even if its requests have yet to time out.
  const gap_ms = Math.max(1_000, 2_000 / (options?.rate ?? Number.POSITIVE_INFINITY))

  return {
    name,
    limit_ms: allowedOutage_ms,
    watch({ cluster }, target) {
      if (cluster === undefined) throw new CheckMisuse(`"${name}" is for schedules of whole clusters`)
      let traffic: Traffic | undefined
      let lastGood = { count: 0, at: cluster.now }
      return {
        begin(runUntil) {
          try {
            traffic = startTraffic(cluster, url, options, runUntil)
          } catch (cause) {
            throw cause instanceof TypeError ? new CheckMisuse(cause.message, { cause }) : cause
          }
        },
        event() {
          const report = traffic?.report()
          if (report && report.good > lastGood.count) lastGood = { count: report.good, at: cluster.now }
          return report && judge(report, false)
        },
        isTiming: () => cluster.now - lastGood.at > gap_ms,
        finish(runUntil) {
          watchRecovery(target, runUntil, () => false)

          // An update that the last step began can still lose requests.
          const end = cluster.now + convergence_ms
          while (cluster.now < end && !cluster.converged({ allowRollback: true })) runUntil(() => false, seconds(1))

          // An outage that goes on is followed until it ends or breaks the limit.
          const good = traffic?.report().good
          runUntil(() => traffic?.report().good !== good, allowedOutage_ms + convergence_ms)
          return traffic && judge(traffic.stop(), true)
        },
      }
    },
  }
}
