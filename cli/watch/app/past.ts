import type { StatusEvent } from "../../../nodes/protocol/status.ts"
import type { Moment } from "./history.ts"
import type { State } from "./state.ts"

/** Whether history is available. Only simulations have one. */
export const canGoBack = ({ status }: Pick<State, "status">): boolean => status.simulation?.event !== undefined

export const isRecorded = ({ status }: State): boolean => status.simulation?.recorded === true

/** All known events, before and after the displayed moment. */
export function allEvents({ past, events }: State): ReadonlyArray<StatusEvent> {
  if (past?.moment === undefined) return events
  const { at } = past.moment
  return [...events, ...past.live.events.filter((event) => event.at > at)]
}

/** Why actions are not possible now; undefined if they are. */
export function refusal(state: State): string | undefined {
  if (state.past === undefined) return undefined
  return isRecorded(state) ? "a recording cannot be changed" : "the past cannot be changed: press T to return to now"
}

/** The moment on the screen. It is the present until a moment of the past has been loaded. */
export function here(state: State): Moment {
  const { past, status } = state
  return past?.moment ?? { event: status.simulation?.event ?? 0, at: status.now }
}
