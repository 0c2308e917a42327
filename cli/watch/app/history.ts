import type { Instant, Millis } from "../../../core/instant.ts"
import type { ClusterStatus, StatusEvent } from "../../../nodes/protocol/status.ts"

/** A point in a simulation: the number of events so far, and the simulated time. */
export interface Moment {
  readonly event: number
  readonly at: Instant
}

/** A requested point in history. */
export type HistoryPosition = { readonly at: Instant } | { readonly event: number }

/** The cluster at an earlier moment. `end` is the present, or the end of a recording. */
export interface HistorySnapshot extends Moment {
  readonly end: Moment
  readonly status: ClusterStatus
}

/** State of the screen while it shows the past. */
export interface Past {
  /** The present, or the end of a recording. */
  readonly live: {
    readonly status: ClusterStatus
    readonly events: ReadonlyArray<StatusEvent>
    readonly leadership: ReadonlyArray<StatusEvent>
  }
  /** The moment on the screen; undefined until the first one has loaded. */
  readonly moment: Moment | undefined
  readonly end: Moment
  /** The position that is being loaded. */
  readonly requested: HistoryPosition | undefined
  /** Whether time passes in the past, at `speed` times real time. */
  readonly playing: boolean
  readonly speed: number
}

const units = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 } as const

export function parseSpan(text: string): Millis | undefined {
  if (/^\d+(\.\d+)?$/.test(text)) return Math.round(Number(text) * 1_000)
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|s)/gy)]
  if (parts.length === 0 || parts.map(([part]) => part).join("") !== text) return undefined
  return Math.round(parts.reduce((sum, [, n, unit]) => sum + Number(n) * units[unit as keyof typeof units], 0))
}
