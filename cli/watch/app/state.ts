import type { ClusterStatus, StatusEvent } from "../../../nodes/protocol/status.ts"
import type { Size } from "../picture.ts"
import type { HistoryPosition, HistorySnapshot, Past } from "./history.ts"
import { measured, type Rates } from "./rates.ts"
import type { View } from "./views.ts"

/** A side effect requested by the screen. The result is reported back as an event. */
export type Effect =
  | { readonly type: "quit" }
  /** Give the terminal back and stop, as ctrl-Z does, until the shell goes on with us. */
  | { readonly type: "suspend" }
  | { readonly type: "availability"; readonly node: string; readonly name: string; readonly to: Availability }
  | { readonly type: "scale"; readonly service: string; readonly name: string; readonly replicas: number }
  | { readonly type: "restart"; readonly service: string; readonly name: string }
  /** A request to a simulated cluster; `done` is what to say when it was taken. */
  | { readonly type: "drydock"; readonly path: string; readonly body?: unknown; readonly done: string }
  /** Follow logs: their lines come as events that carry `stream`. */
  | { readonly type: "logs"; readonly path: string; readonly stream: number }
  | { readonly type: "unfollow" }
  /** Show an earlier moment; what is still on its way is not wanted any more. */
  | { readonly type: "look back"; readonly ask: HistoryPosition }

export type Availability = "active" | "pause" | "drain"

/**
 * Position in a list. `id` is the selected row; if that disappears, `index` is used. `follow` keeps the last row
 * selected.
 */
export interface ListPosition {
  readonly id: string
  readonly index: number
  readonly follow: boolean
  readonly filter: string
}

export const top: ListPosition = { id: "", index: 0, follow: false, filter: "" }
export const bottom: ListPosition = { ...top, follow: true }

/** A page on top of a view: tasks of a node or service, a text, or logs. */
export type Page =
  | { readonly type: "node"; readonly id: string; readonly name: string; readonly position: ListPosition }
  | { readonly type: "service"; readonly id: string; readonly name: string; readonly position: ListPosition }
  | {
      readonly type: "text"
      readonly name: string
      readonly lines: ReadonlyArray<string>
      readonly position: ListPosition
    }
  | {
      readonly type: "logs"
      readonly name: string
      /** Which logs these are: lines of others that come late are not theirs. */
      readonly stream: number
      readonly lines: ReadonlyArray<string>
      /** Why no more come; undefined while they may. */
      readonly ended: string | undefined
      readonly position: ListPosition
    }

/** A prompt on the last line. */
export type Prompt =
  | { readonly type: "filter" | "palette" | "time"; readonly text: string }
  | {
      readonly type: "scale"
      readonly service: string
      readonly name: string
      readonly text: string
      /** The text is how many there are, and the first key writes over it. */
      readonly untouched: boolean
    }
  | { readonly type: "confirm"; readonly question: string; readonly effect: Effect }

export interface Message {
  readonly text: string
  readonly tone: "good" | "warn" | "bad"
}

/** The complete state of the screen. */
export interface State {
  readonly size: Size
  readonly unicode: boolean
  readonly status: ClusterStatus
  readonly view: View
  readonly positions: Readonly<Record<View, ListPosition>>
  /** The last one is on top. */
  readonly pages: ReadonlyArray<Page>
  readonly prompt: Prompt | undefined
  readonly help: boolean
  /** All events since the beginning, newest last. */
  readonly events: ReadonlyArray<StatusEvent>
  readonly leadership: ReadonlyArray<StatusEvent>
  readonly message: Message | undefined
  /** A notice about the picture itself: "no answer for 3s". */
  readonly notice: string | undefined
  readonly hint: ReadonlyArray<string>
  /** The number of the log stream that was opened last. */
  readonly streams: number
  /** Set while the past is shown: `status`, `events` and `leadership` are those of an earlier moment. */
  readonly past: Past | undefined
  /** The managers' present message rates. */
  readonly rates: Rates | undefined
}

export interface Opening {
  readonly size: Size
  readonly unicode: boolean
  readonly status: ClusterStatus
  readonly hint?: ReadonlyArray<string>
  readonly view?: View
  /** The first moment to show of a recording; `status` is its end. */
  readonly replay?: { readonly snapshot: HistorySnapshot; readonly playing: boolean }
}

export const isLeadership = ({ kind, text }: StatusEvent): boolean => kind === "raft" && /lead/.test(text)
const remembered_max = 2_000
const leaders_max = 100

/** ID of an event in lists. */
export const eventId = ({ at, index, text }: StatusEvent): string => `${at}/${index ?? ""}/${text}`

/** Position of the last of these events in the full list. */
export function lastOf(events: ReadonlyArray<StatusEvent>): ListPosition {
  const last = events.at(-1)
  return last === undefined ? top : { ...top, id: eventId(last) }
}

export function opening({ size, unicode, status, hint = [], view = "cluster", replay }: Opening): State {
  const shown = replay?.snapshot.status ?? status
  return {
    size,
    unicode,
    status: shown,
    view,
    positions: { cluster: top, raft: top, services: top, events: bottom, time: replay ? lastOf(shown.events) : bottom },
    pages: [],
    prompt: undefined,
    help: false,
    events: shown.events,
    leadership: shown.events.filter(isLeadership),
    // Until the first key.
    message: hint.length === 0 ? undefined : { text: hint.join("   "), tone: "good" },
    notice: undefined,
    hint,
    streams: 0,
    rates: measured(undefined, status),
    past: replay && {
      live: { status, events: status.events, leadership: status.events.filter(isLeadership) },
      moment: { event: replay.snapshot.event, at: replay.snapshot.at },
      end: replay.snapshot.end,
      requested: undefined,
      playing: replay.playing,
      speed: 1,
    },
  }
}

/** The state with new events. */
export function withEvents(state: State, newEvents: ReadonlyArray<StatusEvent>): State {
  if (newEvents.length === 0) return state
  return {
    ...state,
    events: [...state.events, ...newEvents].slice(-remembered_max),
    leadership: [...state.leadership, ...newEvents.filter(isLeadership)].slice(-leaders_max),
  }
}
