import type { Cluster } from "../../cluster/cluster.ts"
import { ConvergenceError, TimeoutError } from "../../cluster/errors.ts"
import { type Check, CheckMisuse } from "./check.ts"
import { ClusterTarget } from "./cluster-target.ts"
import { settling_ms_max } from "./settling.ts"

/** The option `afterRun`, as the last check of a run. It follows the test of failover, whichever other checks there are. */
export function afterRunCheck(afterRun: (cluster: Cluster) => unknown): Check {
  if (typeof afterRun !== "function") throw new TypeError("afterRun is a function that takes the cluster")
  return {
    name: "afterRun",
    fitsAnyMembers: true,
    watch: (_, target) => ({
      last(runUntil) {
        if (!(target instanceof ClusterTarget)) return undefined
        target.heal(runUntil)
        const note = hasSettled(target.cluster) ? "" : " (the cluster had not converged)"
        const problem = problemOf(() => afterRun(target.cluster))
        return problem && problem + note
      },
    }),
  }
}

/**
 * Waits for convergence, and returns whether it came. A step may have left a paused update or a drained node, and
 * `afterRun` can still check its data then.
 */
function hasSettled(cluster: Cluster): boolean {
  try {
    cluster.converge({ within: settling_ms_max, allowRollback: true })
    return true
  } catch (error) {
    if (error instanceof TimeoutError || error instanceof ConvergenceError) return false
    throw error
  }
}

function problemOf(call: () => unknown): string | undefined {
  let result: unknown
  try {
    result = call()
  } catch (error) {
    return (error instanceof Error ? error.message : String(error)) || "it threw an error"
  }
  if (result instanceof Promise) {
    result.catch(() => {})
    throw new CheckMisuse("afterRun must not be async: nothing waits for it")
  }
  return result === false ? "it returned false" : undefined
}
