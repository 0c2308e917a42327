import type { ClusterStatus, StatusEvent } from "../../../nodes/protocol/status.ts"
import type { ContainerUsage } from "../../../nodes/protocol/usage.ts"
import type { Size } from "../picture.ts"
import type { Change, DryRun } from "./changes.ts"
import type { HistoryPosition, HistorySnapshot, Past } from "./history.ts"
import type { Log, LogSubject } from "./logs/log.ts"
import { measured, type Rates } from "./rates.ts"
import type { Listing } from "./resources.ts"
import type { ResourceView, View } from "./views.ts"

/** A side effect requested by the screen. The result is reported back as an event. */
export type Effect =
  | { readonly type: "quit" }
  /** Restore the terminal and stop, as ctrl-Z does, until the shell continues the process. */
  | { readonly type: "suspend" }
  | { readonly type: "mouse"; readonly isOn: boolean }
  /** Make a dry run of a change. The result comes as an event with the same `request`. */
  | { readonly type: "dry run"; readonly change: Change; readonly request: number }
  /** Carry out the change whose dry run was shown. */
  | { readonly type: "apply"; readonly change: Change; readonly request: number }
  | { readonly type: "scale"; readonly service: string; readonly name: string; readonly replicas: number }
  /** A request to a simulated cluster; `done` is the message for when it has succeeded. */
  | { readonly type: "drydock"; readonly path: string; readonly body?: unknown; readonly done: string }
  /** Follow logs: their lines come as events that carry `stream`. */
  | { readonly type: "logs"; readonly subject: LogSubject; readonly stream: number }
  | { readonly type: "unfollow" }
  /** Ask the leader about a service, task or node. */
  | { readonly type: "why"; readonly id: string; readonly request: number }
  /** Give the terminal to a shell in a task, until that exits. */
  | { readonly type: "shell"; readonly task: string; readonly name: string }
  /** Show an earlier moment. This supersedes a request that is still pending. */
  | { readonly type: "look back"; readonly ask: HistoryPosition }

/**
 * Position in a list. `id` is the selected row; if that disappears, `index` is used. `follow` keeps the last row
 * selected.
 */
export interface ListPosition {
  readonly id: string
  readonly index: number
  readonly follow: boolean
  readonly filter: string
  readonly sorting?: Sorting | undefined
  /** The row that was at the top when the selected one was clicked. */
  readonly first?: number | undefined
}

export const top: ListPosition = { id: "", index: 0, follow: false, filter: "" }
export const bottom: ListPosition = { ...top, follow: true }

/** A page on top of a view: all nodes or tasks, the tasks of a node or service, a text, or logs. */
export type Page =
  | { readonly type: "all"; readonly id: "nodes" | "tasks"; readonly name: string; readonly position: ListPosition }
  | { readonly type: "node"; readonly id: string; readonly name: string; readonly position: ListPosition }
  | { readonly type: "service"; readonly id: string; readonly name: string; readonly position: ListPosition }
  | {
      readonly type: "text"
      /** The request whose answer will replace the lines. */
      readonly request?: number
      /** The ID of the problem that the page shows. */
      readonly problem?: string
      readonly name: string
      readonly lines: ReadonlyArray<string>
      readonly position: ListPosition
    }
  | LogPage

export interface LogPage extends Log {
  readonly type: "logs"
  readonly name: string
  /** Identifies this log's stream, so that late lines of other logs are ignored. */
  readonly stream: number
  /** A log has no selection: `id` is the line at the top, and `index` the first visible row of that line. */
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
      /** Whether the text is still the present number of replicas, which the first key replaces. */
      readonly untouched: boolean
    }
  | { readonly type: "image"; readonly service: string; readonly name: string; readonly text: string }
  | { readonly type: "confirm"; readonly question: string; readonly effect: Effect }
  | ChangePrompt

/** Asks before a change, below its dry run. */
export interface ChangePrompt {
  readonly type: "change"
  readonly change: Change
  readonly request: number
  /** The dry run, or undefined until it has arrived. */
  readonly dryRun: DryRun | undefined
  /** The first visible line of the dry run. */
  readonly scroll: number
}

export interface Message {
  readonly text: string
  readonly tone: "good" | "warn" | "bad"
  /** How much longer the message hides the key hints, unless a key is pressed. The default depends on its tone. */
  readonly left_ms?: number
}

/** The complete state of the screen. */
export interface State {
  readonly size: Size
  readonly unicode: boolean
  readonly status: ClusterStatus
  readonly view: View
  readonly positions: Readonly<Record<View, ListPosition>>
  /** The open pages. The last one is on top. */
  readonly pages: ReadonlyArray<Page>
  readonly prompt: Prompt | undefined
  readonly help: boolean
  /** The latest events, up to `remembered_max`, newest last. */
  readonly events: ReadonlyArray<StatusEvent>
  readonly leadership: ReadonlyArray<StatusEvent>
  readonly message: Message | undefined
  /** A notice about the picture itself: "no answer for 3s". */
  readonly notice: string | undefined
  /** The age of the status, or undefined while it is fresh. */
  readonly age_ms?: number | undefined
  readonly hint: ReadonlyArray<string>
  /** The number of the last request for logs, a dry run or an explanation. Late answers to earlier ones are dropped. */
  readonly requests: number
  readonly listings: Readonly<Partial<Record<ResourceView, Listing>>>
  /** By node ID, the last measurement of the tasks that were on the screen. */
  readonly taskUsage: Readonly<Record<string, ReadonlyArray<ContainerUsage>>>
  /** Whether the first view has a guide for new users. */
  readonly isDemo: boolean
  readonly isReadOnly: boolean
  readonly usesMouse: boolean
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
  readonly isDemo?: boolean
  readonly isReadOnly?: boolean
  /** The first moment to show of a recording; `status` is its end. */
  readonly replay?: { readonly snapshot: HistorySnapshot; readonly playing: boolean }
}

export const isLeadership = ({ kind }: StatusEvent): boolean => kind === "raft"
const remembered_max = 2_000
const leaders_max = 100

/** ID of an event in lists. */
export const eventId = ({ at, index, text }: StatusEvent): string => `${at}/${index ?? ""}/${text}`

/** The list position that selects the last of these events. */
export function lastOf(events: ReadonlyArray<StatusEvent>): ListPosition {
  const last = events.at(-1)
  return last === undefined ? top : { ...top, id: eventId(last) }
}

export function opening({
  size,
  unicode,
  status,
  hint = [],
  view = "cluster",
  isDemo = false,
  isReadOnly = false,
  replay,
}: Opening): State {
  const shown = replay?.snapshot.status ?? status
  return {
    size,
    unicode,
    status: shown,
    view,
    positions: {
      cluster: top,
      raft: top,
      services: top,
      events: bottom,
      time: replay ? lastOf(shown.events) : bottom,
      secrets: top,
      configs: top,
      networks: top,
      volumes: top,
      stacks: top,
    },
    pages: [],
    prompt: undefined,
    help: false,
    events: shown.events,
    leadership: shown.events.filter(isLeadership),
    // The hint stays until the first key is pressed.
    message:
      hint.length === 0 ? undefined : { text: hint.join("   "), tone: "good", left_ms: Number.POSITIVE_INFINITY },
    notice: undefined,
    hint,
    requests: 0,
    listings: {},
    taskUsage: {},
    isDemo,
    isReadOnly,
    usesMouse: true,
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

/** How the rows of one type are sorted. Other rows of the same view stay where they are. */
export interface Sorting {
  readonly type: string
  readonly column: string
  readonly isDescending: boolean
}
