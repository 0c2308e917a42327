import type { Instant, Millis } from "../../../core/instant.ts"
import { isSpeed, notASpeed, showMessage, still, type Transition } from "./actions.ts"
import { type HistoryPosition, type HistorySnapshot, type Moment, type Past, parseSpan } from "./history.ts"
import { allEvents, canGoBack, here, isRecorded } from "./past.ts"
import { bottom, isLeadership, lastOf, type State } from "./state.ts"

const onlySimulated = "history is only available in a simulated cluster"

export function goToPast(state: State, ask: HistoryPosition): Transition {
  const { simulation } = state.status
  if (simulation === undefined || !canGoBack(state)) return showMessage(state, onlySimulated)
  const end = state.past?.end ?? here(state)
  const first = Math.max(0, "event" in ask ? ask.event : simulation.started)
  const bounded: HistoryPosition = "event" in ask ? { event: first } : { at: Math.max(simulation.started, ask.at) }
  const isAtEnd = "event" in bounded ? bounded.event >= end.event : bounded.at >= end.at
  if (isAtEnd) return toNow(state)
  const past: Past = { ...(state.past ?? beginning(state, end)), requested: bounded }
  return { state: { ...state, past }, effects: [{ type: "look back", ask: bounded }] }
}

const beginning = ({ status, events, leadership }: State, end: Moment): Past => ({
  live: { status, events, leadership },
  moment: undefined,
  end,
  requested: undefined,
  playing: false,
  speed: 1,
})

/** Returns to the present, or to the end of a recording. */
export function toNow(state: State): Transition {
  const { past } = state
  if (past === undefined) return still(state)
  if (isRecorded(state)) {
    const atEnd = past.moment?.event === past.end.event && past.moment.at === past.end.at
    if (atEnd) return still({ ...state, past: { ...past, playing: false } })
    const ask = { at: past.end.at }
    const next: Past = { ...past, requested: ask, playing: false }
    return { state: { ...state, past: next }, effects: [{ type: "look back", ask }] }
  }
  const positions = { ...state.positions, time: bottom, events: bottom }
  return still({ ...state, ...past.live, positions, past: undefined })
}

export function byEvents(state: State, count: number): Transition {
  const requested = state.past?.requested
  const from = requested && "event" in requested ? requested.event : here(state).event
  return goToPast(state, { event: from + count })
}

/** The requested time, or else the one on the screen. Keys that are pressed before an answer arrives add up. */
function requestedTime(state: State): Instant {
  const requested = state.past?.requested
  return requested && "at" in requested ? requested.at : here(state).at
}

export function byTime(state: State, span_ms: Millis): Transition {
  return goToPast(state, { at: requestedTime(state) + span_ms })
}

/** Goes to the time of the previous or next line in the list of events. */
export function byLines(state: State, direction: 1 | -1): Transition {
  const from = requestedTime(state)
  const times = allEvents(state).map(({ at }) => at)
  const at = direction < 0 ? times.findLast((time) => time < from) : times.find((time) => time > from)
  if (at !== undefined) return goToPast(state, { at })
  return direction > 0 ? toNow(state) : goToPast(state, { at: state.status.simulation?.started ?? 0 })
}

/** Goes to a time from the prompt: seconds or a duration like 1m30s since the start, or before the end with a minus. */
export function toTime(state: State, text: string): Transition {
  const { simulation } = state.status
  if (simulation === undefined) return showMessage(state, onlySimulated)
  const span_ms = parseSpan(text.trim().replace(/^-/, ""))
  if (span_ms === undefined)
    return showMessage(state, `invalid time: ${text || "none"} (try 12.5, 1m30s or -10s)`, "bad")
  const end = state.past?.end ?? here(state)
  return goToPast(state, { at: text.trim().startsWith("-") ? end.at - span_ms : simulation.started + span_ms })
}

export function togglePlay(state: State, past: Past): Transition {
  if (past.playing) return still({ ...state, past: { ...past, playing: false } })
  const atEnd = isRecorded(state) && past.moment !== undefined && past.moment.at >= past.end.at
  const playing: State = { ...state, past: { ...past, playing: true } }
  return atEnd ? goToPast(playing, { at: state.status.simulation?.started ?? 0 }) : still(playing)
}

export function playAt(state: State, past: Past, speed: number): Transition {
  if (!isSpeed(speed)) return notASpeed(state)
  return still({ ...state, past: { ...past, speed } })
}

/** Continues playback after some real time. */
export function playOn(state: State, passed_ms: Millis): Transition {
  const { past } = state
  if (!past?.playing || past.requested !== undefined || past.moment === undefined) return still(state)
  if (isRecorded(state) && past.moment.at >= past.end.at) return still({ ...state, past: { ...past, playing: false } })
  return goToPast(state, { at: past.moment.at + Math.max(1, Math.round(passed_ms * past.speed)) })
}

/** Shows a snapshot that was requested. */
export function withSnapshot(state: State, { event, at, end, status }: HistorySnapshot, isLast: boolean): State {
  const { past } = state
  if (past === undefined) return state
  const moment = { event, at }
  return {
    ...state,
    status,
    events: status.events,
    leadership: status.events.filter(isLeadership),
    positions: { ...state.positions, time: { ...lastOf(status.events), filter: state.positions.time.filter } },
    past: { ...past, moment, end, requested: isLast ? undefined : past.requested },
  }
}

/** Reports that a snapshot could not be loaded. The displayed one stays. */
export function failed(state: State, text: string): State {
  const { past } = state
  if (past === undefined) return state
  const message = { text, tone: "bad" as const }
  if (past.moment === undefined) return { ...state, ...past.live, past: undefined, message }
  return { ...state, message, past: { ...past, requested: undefined, playing: false } }
}

/** Updates the present state while the past is shown. */
export function meanwhile(past: Past, live: Past["live"]): Past {
  const { simulation, now } = live.status
  const event = simulation?.event ?? past.end.event
  return { ...past, live, end: simulation?.recorded ? past.end : { event, at: now } }
}
