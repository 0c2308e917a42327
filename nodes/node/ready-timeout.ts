import { type Instant, minutes, seconds } from "../../core/instant.ts"
import type { NodeRuntime } from "./node-runtime.ts"
import type { Platform } from "./platform.ts"

/** How long the client of `init` or `join` waits while nothing happens. It is Swarm's limit for the whole wait. */
const idle_ms = seconds(20)

/**
 * How long the client of `init` or `join` waits at most. A manager that never gets its vote may still be sent entries
 * for ever.
 */
const wait_ms_max = minutes(5)

/**
 * Calls `timedOut` when a node that is starting has stopped making progress, or after `wait_ms_max` at the latest.
 * Until then, a slow host or disk is no reason to report a failure. Returns a function that cancels the timeout.
 */
export function startReadyTimeout(platform: Platform, runtime: NodeRuntime, timedOut: () => void): () => void {
  const startedAt = platform.now()
  const endsAt = startedAt + wait_ms_max
  let isCancelled = false
  const idleAt = (): Instant => Math.max(startedAt, runtime.progressAt) + idle_ms

  const judge = (): void => {
    if (isCancelled) return
    const at = Math.min(idleAt(), endsAt)
    if (platform.now() >= at) timedOut()
    else setAlarm(at)
  }
  const setAlarm = platform.alarm(() => {
    const isRefused = runtime.disk !== undefined && runtime.disk.State !== "slow"
    if (isRefused || platform.now() >= endsAt) {
      timedOut()
      return
    }
    // The node is judged only once its pending writes have ended, which counts as progress. Creating a database takes
    // many flushes.
    setAlarm(endsAt)
    runtime.storage.whenStored(judge)
  })

  setAlarm(idleAt())
  return () => {
    isCancelled = true
    setAlarm(undefined)
  }
}
