import type { Millis } from "../../../core/instant.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import type { ContainerUsage } from "../../../nodes/protocol/usage.ts"
import { newEvents } from "../changes.ts"
import type { Size } from "../picture.ts"
import { targetAt } from "../text.ts"
import { still, type Transition } from "./actions.ts"
import { browse, select } from "./browse.ts"
import type { DryRun } from "./changes.ts"
import type { HistorySnapshot } from "./history.ts"
import { itemsOf, selectionOf } from "./items.ts"
import { afterLogKey } from "./logs/keys.ts"
import type { ReceivedLine } from "./logs/log.ts"
import { withLogs } from "./logs/receive.ts"
import { answerPrompt } from "./prompts.ts"
import { measured } from "./rates.ts"
import { render } from "./render.ts"
import type { Listing } from "./resources.ts"
import { type Message, type State, withEvents } from "./state.ts"
import { failed, meanwhile, playOn, withSnapshot } from "./time-travel.ts"
import type { ResourceView } from "./views.ts"
import { type WhyAnswer, withWhy } from "./why.ts"

/** Input of the screen. A key is a character or a name ("enter", "up", "ctrl-c"). */
export type ScreenEvent =
  | { readonly type: "key"; readonly key: string }
  /** A mouse click. Columns and rows are counted from 0. */
  | { readonly type: "click"; readonly column: number; readonly row: number }
  | { readonly type: "dry run"; readonly request: number; readonly dryRun: DryRun }
  | { readonly type: "why"; readonly request: number; readonly answer: WhyAnswer }
  | { readonly type: "listed"; readonly view: ResourceView; readonly listing: Listing }
  | { readonly type: "measured"; readonly nodeId: string; readonly containers: ReadonlyArray<ContainerUsage> }
  | { readonly type: "status"; readonly status: ClusterStatus }
  | { readonly type: "silent"; readonly notice: string }
  /** The age of the status has changed. `age_ms` is undefined if the status is fresh. */
  | { readonly type: "aged"; readonly age_ms: Millis | undefined }
  | { readonly type: "resized"; readonly size: Size }
  | { readonly type: "told"; readonly message: Message }
  | { readonly type: "log lines"; readonly stream: number; readonly lines: ReadonlyArray<ReceivedLine> }
  /** An earlier moment that was requested. `isLast` means that nothing else was requested since. */
  | { readonly type: "past"; readonly snapshot: HistorySnapshot; readonly isLast: boolean }
  | { readonly type: "no past"; readonly text: string }
  /** Wall-clock time has passed. */
  | { readonly type: "passed"; readonly passed_ms: Millis }
  | { readonly type: "log end"; readonly stream: number; readonly reason: string }

/** The screen's state machine. Pure. */
export function reduce(state: State, happening: ScreenEvent): Transition {
  switch (happening.type) {
    case "key":
      return onKey(state, happening.key)
    case "click":
      return onClick(state, happening.column, happening.row)
    case "dry run": {
      const { prompt } = state
      const isAwaited = prompt?.type === "change" && prompt.request === happening.request
      return still(isAwaited ? { ...state, prompt: { ...prompt, dryRun: happening.dryRun } } : state)
    }
    case "why":
      return still(withWhy(state, happening.request, happening.answer))
    case "listed":
      return still({ ...state, listings: { ...state.listings, [happening.view]: happening.listing } })
    case "measured":
      return still({ ...state, taskUsage: { ...state.taskUsage, [happening.nodeId]: happening.containers } })
    case "status": {
      const { status } = happening
      const { past } = state
      const before = past?.live ?? state
      const live = withEvents({ ...state, ...before, status }, newEvents(before.status.events, status.events))
      const rates = measured(state.rates, status)
      if (past === undefined) return still({ ...live, rates, notice: undefined })
      const { events, leadership } = live
      return still({ ...state, rates, notice: undefined, past: meanwhile(past, { status, events, leadership }) })
    }
    case "past":
      return still(withSnapshot(state, happening.snapshot, happening.isLast))
    case "no past":
      return still(failed(state, happening.text))
    case "passed":
      return playOn(withOlderMessage(state, happening.passed_ms), happening.passed_ms)
    case "silent":
      return still({ ...state, notice: happening.notice })
    case "aged":
      return still(state.age_ms === happening.age_ms ? state : { ...state, age_ms: happening.age_ms })
    case "resized":
      return still({ ...state, size: happening.size })
    case "told":
      return still({ ...state, message: happening.message })
    case "log lines":
      return still(withLogs(state, happening.stream, happening.lines))
    case "log end":
      return still(withLogs(state, happening.stream, [], happening.reason))
  }
}

const messageLife_ms: Readonly<Record<Message["tone"], Millis>> = { good: 10_000, warn: 10_000, bad: 30_000 }

function withOlderMessage(state: State, passed_ms: Millis): State {
  const { message } = state
  if (message === undefined || message.left_ms === Number.POSITIVE_INFINITY) return state
  // The first tick only starts the countdown, because its time may have passed before the message was shown.
  const left_ms = message.left_ms === undefined ? messageLife_ms[message.tone] : message.left_ms - passed_ms
  return { ...state, message: left_ms > 0 ? { ...message, left_ms } : undefined }
}

function onKey(state: State, key: string): Transition {
  if (key === "ctrl-c") return { state, effects: [{ type: "quit" }] }
  if (key === "ctrl-z") return { state, effects: [{ type: "suspend" }] }
  // A key press dismisses the message.
  const { message: _, ...rest } = state
  const fresh: State = { ...rest, message: undefined }
  if (state.prompt) return answerPrompt(fresh, state.prompt, key)
  if (state.help) return still({ ...fresh, help: false })
  const inLog = afterLogKey(fresh, key)
  return inLog ? still(inLog) : browse(fresh, key)
}

/** Handles a click, with the targets in the rendered picture. A click selects a row, and a second one opens it. */
function onClick(state: State, column: number, row: number): Transition {
  const target = targetAt(render(state)[row] ?? [], column)
  // While the user types, a click on a tab must not type its digit.
  if (state.prompt)
    return target && "key" in target && /^[yn]$/.test(target.key) ? onKey(state, target.key) : still(state)
  if (state.help) return still({ ...state, help: false })
  if (target === undefined) return still(state)
  if ("key" in target) return onKey(state, target.key)
  if (target.row === selectionOf(state, itemsOf(state)).index) return onKey(state, "enter")
  return select({ ...state, message: undefined }, target.row, target.first)
}
