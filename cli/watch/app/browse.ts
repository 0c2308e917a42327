import { hostOutagesOf } from "../../../nodes/protocol/status.ts"
import * as act from "./actions.ts"
import { doing, showMessage, still, type Transition } from "./actions.ts"
import { faultyWord } from "./filter.ts"
import type { Past } from "./history.ts"
import { beginningOf, chosenItem, type Item, itemsOf, pageOf, positionOf, selectionOf, withPosition } from "./items.ts"
import { bodyRows } from "./layout.ts"
import { describeLines, yamlLines } from "./object-lines.ts"
import { openLogs, openSelected, openText } from "./pages.ts"
import { canGoBack, isRecorded, refusal } from "./past.ts"
import { changingKeys, isLocked, readOnlyMessage } from "./read-only.ts"
import { byNextColumn, canBeSorted, reversed } from "./sorting.ts"
import { type State, top } from "./state.ts"
import { byEvents, byLines, byTime, playAt, togglePlay, toNow } from "./time-travel.ts"
import { keyOf, type View, views } from "./views.ts"
import { openWhy, selectedSubject } from "./why.ts"

/** Handles a key while no prompt is open: navigation and actions. */
export function browse(state: State, key: string): Transition {
  const view = views.find((view) => keyOf(view) === key)
  if (view !== undefined) return goTo(state, view)
  switch (key) {
    case "j":
    case "down":
      return move(state, 1)
    case "k":
    case "up":
      return move(state, -1)
    case "right":
      return toPanel(state, "service")
    case "left":
      return toPanel(state, "node")
    case "pagedown":
    case "ctrl-d":
      return move(state, Math.max(1, Math.floor(bodyRows(state) / 2)))
    case "pageup":
    case "ctrl-u":
      return move(state, -Math.max(1, Math.floor(bodyRows(state) / 2)))
    case "g":
    case "home":
      return toEnd(state, "first")
    case "G":
    case "end":
      return toEnd(state, "last")
    case "m": {
      const isOn = !state.usesMouse
      const text = isOn ? "the mouse is on" : "the mouse is off, so you can select and copy text; m turns it on"
      return doing({ ...state, usesMouse: isOn, message: { text, tone: "good" } }, { type: "mouse", isOn })
    }
    case "tab":
      return goTo(state, views[(views.indexOf(state.view) + 1) % views.length] ?? "cluster")
    case "enter":
      return openSelected(state)
    case "esc":
    case "backspace":
      return back(state)
    case "d":
      return openText(state, "describe", describeLines)
    case "y":
      return openText(state, "yaml", yamlLines)
    case "w":
      return openWhy(state, selectedSubject(state))
    case "l":
      return openLogs(state)
    case "L":
      return openLogs(state, "stack")
    case "a":
      return listAll(state, "tasks")
    case "o":
      return sort(state, byNextColumn)
    case "O":
      return sort(state, reversed)
    case "f":
      return toggleFaulty(state)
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

function action(state: State, key: string): Transition {
  if (isLocked(state, key)) return showMessage(state, readOnlyMessage)
  const refused = changingKeys.has(key) ? refusal(state) : undefined
  if (refused !== undefined) return showMessage(state, refused)
  if (state.past !== undefined) return inPast(state, state.past, key)
  switch (key) {
    case "D":
      return act.setAvailability(state, act.selectedNode(state), "drain")
    case "P":
      return act.setAvailability(state, act.selectedNode(state), "pause")
    case "A":
      return act.setAvailability(state, act.selectedNode(state), "active")
    case "M":
      return act.setRole(state, act.selectedNode(state))
    case "S":
      return act.askScale(state)
    case "R":
      return act.changeService(state, "restart", act.selectedService(state))
    case "r":
      return act.repair(state)
    case "U":
      if (state.view === "stacks" && !pageOf(state)) return act.rollBackStack(state)
      return act.changeService(state, "rollback", act.selectedService(state))
    case "i":
      return act.askImage(state, act.selectedService(state))
    case "K":
    case "ctrl-k":
      return act.killSelected(state)
    case "X":
      return act.removeSelected(state)
    case "c":
      return act.confirmMachine(state, "crash", act.selectedNode(state))
    case "s": {
      const item = chosenItem(state)
      if (item?.type === "task") return act.openShell(state, act.selectedService(state), item.task)
      const isService =
        item?.type === "service" || (item?.type === "problem" && item.problem.Subject.Kind === "service")
      if (isService || !hostOutagesOf(state.status)) return act.openShell(state, act.selectedService(state))
      return act.confirmMachine(state, "start", act.selectedNode(state))
    }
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

/** Handles a key while the past is shown. The clock's keys then control the playback. */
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

/** Handles the keys that move back and forward in time. */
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

/** Opens a view and closes all pages, which are the lists, texts and logs on top of a view. */
export function goTo(state: State, view: View): Transition {
  return leaving(state, { ...state, view, pages: [] })
}

/** Replaces the open pages by a list of all nodes or tasks. */
export const listAll = (state: State, id: "nodes" | "tasks", filter = ""): Transition =>
  leaving(state, { ...state, pages: [{ type: "all", id, name: id, position: { ...top, filter } }] })

/** Sorts the list that has the selection, and goes to its first row. */
function sort(state: State, change: typeof byNextColumn): Transition {
  const type = chosenItem(state)?.type
  if (type === undefined || !canBeSorted(type)) return showMessage(state, "this list cannot be sorted")
  return toEnd(withPosition(state, { sorting: change(type, positionOf(state).sorting) }), "first")
}

function toggleFaulty(state: State): Transition {
  if (positionOf(state).filter === faultyWord) return back(state)
  const rows = itemsOf(withPosition(state, { filter: "" }))
  if (rows.some(({ isFaulty }) => isFaulty === undefined))
    return showMessage(state, "the rows of this list have no state")
  return still(withPosition(state, { ...top, filter: faultyWord }))
}

/** Stops following the logs if the new state no longer shows them. */
function leaving(before: State, after: State): Transition {
  const hadLogs = before.pages.some(({ type }) => type === "logs")
  const hasLogs = after.pages.some(({ type }) => type === "logs")
  return hadLogs && !hasLogs ? doing(after, { type: "unfollow" }) : still(after)
}

/** Goes back one step: clears the filter, or else closes the page. */
function back(state: State): Transition {
  if (positionOf(state).filter !== "")
    return still(withPosition(state, { ...beginningOf(pageOf(state), state), filter: "" }))
  // If there is no page to close, going back leaves the past and returns to the present.
  if (state.pages.length === 0 && state.past !== undefined && !isRecorded(state)) return toNow(state)
  return leaving(state, { ...state, pages: state.pages.slice(0, -1) })
}

export function select(state: State, index: number, first?: number): Transition {
  const items = itemsOf(state)
  const bounded = Math.max(0, Math.min(items.length - 1, index))
  const follow = bounded === items.length - 1 && beginningOf(pageOf(state), state).follow
  return still(withPosition(state, { id: items[bounded]?.id ?? "", index: bounded, follow, first }))
}

export const move = (state: State, by: number): Transition =>
  select(state, selectionOf(state, itemsOf(state)).index + by)

/** Selects the first or last row of the list that has the selection. The cluster view has several lists. */
function toEnd(state: State, end: "first" | "last"): Transition {
  const items = itemsOf(state)
  const type = items[selectionOf(state, items).index]?.type
  const isInList = (item: Item): boolean => item.type === type
  return select(state, end === "first" ? items.findIndex(isInList) : items.findLastIndex(isInList))
}

function toPanel(state: State, type: "node" | "service"): Transition {
  const items = itemsOf(state)
  const index = items.findIndex((item) => item.type === type)
  return index < 0 || items[selectionOf(state, items).index]?.type === type ? still(state) : select(state, index)
}
