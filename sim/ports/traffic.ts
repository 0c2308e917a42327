import type { Millis } from "../../core/instant.ts"
import { checkOptionNames, shown } from "../cluster/arguments.ts"
import type { InputTarget } from "./connect.ts"
import { type FetchOptions, fetchOptionNames, readRequest } from "./fetch.ts"
import { rate_max } from "./load.ts"
import type { TrafficReport } from "./tally.ts"

export interface TrafficOptions extends FetchOptions {
  /** Requests a second, at most 1,000. Default: 20. */
  readonly rate?: number
}

/** Steady requests to a URL, which are sent whenever time passes. */
export interface Traffic {
  /** The counts so far, without the requests that still wait for a response. No time passes. */
  report(): TrafficReport
  /** Sends no more requests, and lets time pass until the open ones have ended. */
  stop(): TrafficReport
}

/** Starts steady traffic. Its `stop` calls `wait` to let time pass. */
export function startTraffic(
  cluster: InputTarget,
  url: string,
  options: TrafficOptions,
  wait: (condition: () => boolean, within: Millis) => unknown,
): Traffic {
  checkOptionNames("traffic", options, [...fetchOptionNames, "rate"])
  const { rate = 20 } = options
  if (typeof rate !== "number" || !(rate > 0 && rate <= rate_max))
    throw new TypeError(`rate is a number of requests a second, above 0 and up to ${rate_max}, not ${shown(rate)}`)
  const { to, request: whole, timeout_ms } = readRequest(cluster.world, url, options)
  const { headers = {}, ...request } = whole

  const { clients } = cluster.world
  const client = clients.nextNumber
  cluster.apply({ type: "port-traffic", client, ...to, timeout_ms, rate, request, headers })
  const load = clients.loads.get(client)
  if (load === undefined) throw new Error("the traffic could not be recorded")

  return {
    report: () => load.tally.report(),
    stop() {
      cluster.apply({ type: "port-close", client })
      wait(() => load.isIdle, timeout_ms)

      // The first request is sent at once, so it says nothing about what the test did afterwards.
      const report = load.tally.report()
      if (report.good + report.failed < 2)
        throw new Error(`the traffic to ${url} sent only one request: call converge() or run() before stop()`)
      return report
    },
  }
}
