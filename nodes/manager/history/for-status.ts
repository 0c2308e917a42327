import type { ClusterStore } from "../../../core/store/store.ts"
import type { ShownEvent } from "../../protocol/history.ts"
import { recentEvents } from "./list.ts"

/** The number of events in a status, which is more than a tall screen shows. */
const events_max = 60

const cached = new WeakMap<ClusterStore, { readonly index: number; readonly events: ReadonlyArray<ShownEvent> }>()

/**
 * The latest events with their causes, for a status. Screens poll often, so the history is read once for each index.
 */
export function historyForStatus(store: ClusterStore): ReadonlyArray<ShownEvent> {
  const known = cached.get(store)
  if (known?.index === store.index) return known.events
  const events = recentEvents(store, events_max)
  cached.set(store, { index: store.index, events })
  return events
}
