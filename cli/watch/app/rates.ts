import type { Instant } from "../../../core/instant.ts"
import type { ClusterStatus, SentView } from "../../../nodes/protocol/status.ts"

/** Messages per second sent by each manager. */
export interface Rates {
  readonly perSecond: ReadonlyMap<string, SentView>
  /** The time of the last count. */
  readonly at: Instant
  readonly counted: ReadonlyMap<string, SentView>
}

/** The shortest time over which a rate is measured. Less would say little, since heartbeats go out every 150 ms. */
const window_ms = 1_000

/** Updates the rates from a new status. */
export function measured(before: Rates | undefined, { now, managers }: ClusterStatus): Rates {
  const counted = () => new Map(managers.flatMap(({ name, sent }) => (sent ? [[name, sent] as const] : [])))
  if (before === undefined || now < before.at) return { perSecond: new Map(), at: now, counted: counted() }
  const span_s = (now - before.at) / 1_000
  if (now - before.at < window_ms) return before
  const fresh = counted()
  const perSecond = new Map<string, SentView>()
  for (const [name, sent] of fresh) {
    const earlier = before.counted.get(name)
    // A restarted process counts from zero again.
    if (earlier === undefined || earlier.heartbeats > sent.heartbeats || earlier.appends > sent.appends) continue
    perSecond.set(name, {
      appends: (sent.appends - earlier.appends) / span_s,
      entries: (sent.entries - earlier.entries) / span_s,
      heartbeats: (sent.heartbeats - earlier.heartbeats) / span_s,
      snapshots: (sent.snapshots - earlier.snapshots) / span_s,
    })
  }
  return { perSecond, at: now, counted: fresh }
}
