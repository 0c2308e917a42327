import { Float } from "../../../compose/document.ts"
import type { Printable } from "../../../compose/print/scalar.ts"
import { printEntry } from "../../../compose/print.ts"
import * as act from "./actions.ts"
import { doing, showMessage, still, type Transition } from "./actions.ts"
import type { Past } from "./history.ts"
import { beginningOf, chosenIndex, chosenItem, itemsOf, pageOf, positionOf, withPosition } from "./items.ts"
import { bodyRows, gridOf } from "./layout.ts"
import { modelOf } from "./model.ts"
import { canGoBack, isRecorded, refusal } from "./past.ts"
import { bottom, type Page, type State, top } from "./state.ts"
import { byEvents, byLines, byTime, goToPast, playAt, togglePlay, toNow } from "./time-travel.ts"
import { type View, views } from "./views.ts"

/** Handles a key while no prompt is open: navigation and actions. */
export function browse(state: State, key: string): Transition {
  const view = views[Number(key) - 1]
  if (view !== undefined) return goTo(state, view)
  switch (key) {
    case "j":
    case "down":
      return move(state, rowStep(state))
    case "k":
    case "up":
      return move(state, -rowStep(state))
    case "right":
      return move(state, 1)
    case "left":
      return move(state, -1)
    case "pagedown":
    case "ctrl-d":
      return move(state, rowStep(state) * Math.max(1, Math.floor(bodyRows(state) / 2)))
    case "pageup":
    case "ctrl-u":
      return move(state, -rowStep(state) * Math.max(1, Math.floor(bodyRows(state) / 2)))
    case "g":
    case "home":
      return move(state, -Number.MAX_SAFE_INTEGER)
    case "G":
    case "end":
      return move(state, Number.MAX_SAFE_INTEGER)
    case "tab":
      return goTo(state, views[(views.indexOf(state.view) + 1) % views.length] ?? "cluster")
    case "enter":
      return openSelected(state)
    case "esc":
    case "backspace":
      return back(state)
    case "d":
      return text(state, "describe", describeLines)
    case "y":
      return text(state, "yaml", yamlLines)
    case "l":
      return openLogs(state)
    case "/":
      return still({ ...state, prompt: { type: "filter", text: positionOf(state).filter } })
    case ":":
      return still({ ...state, prompt: { type: "palette", text: "" } })
    case "?":
      return still({ ...state, help: true })
    case "q":
    case "Q":
      return doing(state, { type: "quit" })
    default:
      return action(state, key)
  }
}

const acting = new Set(["D", "P", "A", "S", "R", "c", "s", "x", "h"])

function action(state: State, key: string): Transition {
  const refused = acting.has(key) ? refusal(state) : undefined
  if (refused !== undefined) return showMessage(state, refused)
  if (state.past !== undefined) return inPast(state, state.past, key)
  switch (key) {
    case "D":
      return act.setAvailability(state, act.selectedNode(state), "drain")
    case "P":
      return act.setAvailability(state, act.selectedNode(state), "pause")
    case "A":
      return act.setAvailability(state, act.selectedNode(state), "active")
    case "S":
      return act.askScale(state)
    case "R":
      return act.restart(state, act.selectedService(state))
    case "c":
      return act.confirmMachine(state, "crash", act.selectedNode(state))
    case "s":
      return act.confirmMachine(state, "start", act.selectedNode(state))
    case "x":
      return act.confirmMachine(state, "cut", act.selectedNode(state))
    case "h":
      return act.heal(state)
    case " ":
      return act.toggleTime(state)
    case ".":
      return act.stepTime(state, "event")
    case ",":
      return act.stepTime(state, 100)
    case "+":
    case "=":
      return act.changeSpeed(state, 2)
    case "-":
      return act.changeSpeed(state, 0.5)
    default:
      return travel(state, key)
  }
}

/** The keys of the clock mean the past's while that is shown. */
function inPast(state: State, past: Past, key: string): Transition {
  switch (key) {
    case " ":
      return togglePlay(state, past)
    case ".":
      return byEvents(state, 1)
    case ",":
      return byTime(state, 100)
    case "+":
    case "=":
      return playAt(state, past, Math.min(1000, past.speed * 2))
    case "-":
      return playAt(state, past, Math.max(0.01, past.speed / 2))
    default:
      return travel(state, key)
  }
}

/** Going back in time, and forth. */
function travel(state: State, key: string): Transition {
  switch (key) {
    case "[":
      return byEvents(state, -1)
    case "]":
      return byEvents(state, 1)
    case "{":
      return byLines(state, -1)
    case "}":
      return byLines(state, 1)
    case "<":
      return byTime(state, -10_000)
    case ">":
      return byTime(state, 10_000)
    case "t":
      return canGoBack(state) ? still({ ...state, prompt: { type: "time", text: "" } }) : byTime(state, 0)
    case "T":
      return toNow(state)
    default:
      return still(state)
  }
}

/** Opens a view and closes all pages. */
export function goTo(state: State, view: View): Transition {
  return leaving(state, { ...state, view, pages: [] })
}

/** The logs that are not shown any more are not followed any more. */
function leaving(before: State, after: State): Transition {
  const hadLogs = before.pages.some(({ type }) => type === "logs")
  const hasLogs = after.pages.some(({ type }) => type === "logs")
  return hadLogs && !hasLogs ? doing(after, { type: "unfollow" }) : still(after)
}

/** First the filter goes, then the page. */
function back(state: State): Transition {
  if (positionOf(state).filter !== "")
    return still(withPosition(state, { ...beginningOf(pageOf(state), state), filter: "" }))
  // Then the past.
  if (state.pages.length === 0 && state.past !== undefined && !isRecorded(state)) return toNow(state)
  return leaving(state, { ...state, pages: state.pages.slice(0, -1) })
}

/** Down by one row is, among boxes side by side, as many as stand beside each other. */
function rowStep(state: State): number {
  const isGrid = state.view === "cluster" && state.pages.length === 0
  return isGrid ? gridOf(state, itemsOf(state).length).columns : 1
}

function move(state: State, by: number): Transition {
  const items = itemsOf(state)
  const from = chosenIndex(items, positionOf(state))
  const index = Math.max(0, Math.min(items.length - 1, from + by))
  const follow = index === items.length - 1 && beginningOf(pageOf(state), state).follow
  return still(withPosition(state, { id: items[index]?.id ?? "", index, follow }))
}

export const open = (state: State, page: Page): State => ({ ...state, pages: [...state.pages, page] })

function openSelected(state: State): Transition {
  const item = chosenItem(state)
  switch (item?.type) {
    case "node":
      return still(open(state, { type: "node", id: item.id, name: item.node.name, position: top }))
    case "manager": {
      const known = modelOf(state.status, state.unicode).nodes.has(item.manager.nodeId)
      if (!known) return showMessage(state, `${item.manager.name} is not a node of the cluster`)
      return still(open(state, { type: "node", id: item.manager.nodeId, name: item.manager.name, position: top }))
    }
    case "service":
      return still(open(state, { type: "service", id: item.id, name: item.service.name, position: top }))
    case "task":
      return text(state, "describe", describeLines)
    case "event":
      return canGoBack(state) ? goToPast(state, { at: item.event.at }) : still(state)
    default:
      return still(state)
  }
}

/** Opens the full text of the selected object. */
function text(state: State, what: string, lines: (object: unknown) => ReadonlyArray<string>): Transition {
  const item = chosenItem(state)
  const model = modelOf(state.status, state.unicode)
  const page = pageOf(state)
  const named = (name: string, object: unknown): Transition =>
    still(open(state, { type: "text", name: `${name} ${what}`, lines: lines(object), position: top }))
  switch (item?.type) {
    case "node":
      return named(item.node.name, model.nodes.get(item.id))
    case "manager":
      return named(item.manager.name, item.manager)
    case "service":
      return named(item.service.name, model.services.get(item.id))
    case "task":
      return named(item.name, item.task)
    case "event":
      return named("event", item.event)
    case "line":
      return still(state)
    default:
      if (page?.type === "node") return named(page.name, model.nodes.get(page.id))
      if (page?.type === "service") return named(page.name, model.services.get(page.id))
      return showMessage(state, "nothing is selected")
  }
}

function openLogs(state: State): Transition {
  const refused = refusal(state)
  if (refused !== undefined) return showMessage(state, refused)
  const item = chosenItem(state)
  if (item?.type === "task") return followLogs(state, item.name, `/tasks/${item.id}/logs`)
  const service = act.selectedService(state)
  if (service === undefined) return showMessage(state, "select a service or task first (3)")
  return followLogs(state, service.name, `/services/${service.id}/logs`)
}

export function followLogs(state: State, name: string, path: string): Transition {
  const stream = state.streams + 1
  const page: Page = { type: "logs", name: `${name} logs`, stream, lines: [], ended: undefined, position: bottom }
  return doing(open({ ...state, streams: stream }, page), { type: "logs", path, stream })
}

/** An API object as YAML lines. */
function yamlLines(object: unknown): ReadonlyArray<string> {
  const value = printable(object)
  if (typeof value !== "object" || value === null || Array.isArray(value)) return []
  const text = Object.entries(value)
    .map(([key, inner]) => printEntry(key, inner, ""))
    .join("")
  return text.trimEnd().split("\n")
}

/** A value as JSON would have it. */
function printable(value: unknown): Printable {
  if (value === null || value === undefined) return null
  if (typeof value === "number") return Number.isInteger(value) ? value : new Float(value)
  if (typeof value === "string" || typeof value === "boolean") return value
  if (Array.isArray(value)) return value.map(printable)
  if (typeof value !== "object") return String(value)
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined)
  return Object.fromEntries(entries.map(([key, inner]) => [key, printable(inner)]))
}

/** An API object as one line for each value, with its path. */
function describeLines(object: unknown): ReadonlyArray<string> {
  const rows: Array<readonly [string, string]> = []
  const walk = (value: unknown, path: string): void => {
    if (value === undefined || value === null) return
    if (Array.isArray(value)) {
      for (const [i, inner] of value.entries()) walk(inner, `${path}[${i}]`)
    } else if (typeof value === "object") {
      for (const [key, inner] of Object.entries(value)) walk(inner, path === "" ? key : `${path}.${key}`)
    } else rows.push([path, String(value)])
  }
  walk(object, "")
  const width = rows.reduce((most, [path]) => Math.max(most, path.length), 0)
  return rows.map(([path, text]) => `${path.padEnd(width)}  ${text}`)
}
