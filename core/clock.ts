import type { Millis } from "./instant.ts"

/*
 * State machines count time on a monotonic clock: their `now`. It equals the wall clock when the process starts, and
 * ignores what happens to the wall clock afterwards. Deadlines use `now`; timestamps and certificates use
 * `now + wallOffset`.
 */

/** What a host knows about its clocks. */
export interface ClockState {
  /** Wall clock minus monotonic clock. It changes when the wall clock is set, and when the host was suspended. */
  readonly wallOffset: Millis
  /** How long the process did not run, in total: it was paused, suspended or starved. */
  readonly paused_ms: Millis
  /** Extra time between heartbeats. Only a simulation sets it, on all hosts at once, while it skips quiet time. */
  readonly heartbeatSlack_ms?: Millis
}

/** The input that a state machine gets after its host's ClockState changed, before any other. */
export interface ClockChange {
  readonly type: "clock"
  readonly wallOffset: Millis
  /** How long the process did not run since the previous change. */
  readonly paused_ms: Millis
  readonly heartbeatSlack_ms?: Millis
}

/**
 * Returns a function that reports each change of the state once, starting with any offset that the clock already has.
 */
export function clockChanges(read: () => ClockState): () => ClockChange | undefined {
  let known: ClockState = { wallOffset: 0, paused_ms: read().paused_ms, heartbeatSlack_ms: 0 }
  return () => {
    const { wallOffset, paused_ms, heartbeatSlack_ms = 0 } = read()
    const isSame = wallOffset === known.wallOffset && paused_ms === known.paused_ms
    if (isSame && heartbeatSlack_ms === known.heartbeatSlack_ms) return undefined
    const change: ClockChange = { type: "clock", wallOffset, paused_ms: paused_ms - known.paused_ms }
    known = { wallOffset, paused_ms, heartbeatSlack_ms }
    return heartbeatSlack_ms > 0 ? { ...change, heartbeatSlack_ms } : change
  }
}
