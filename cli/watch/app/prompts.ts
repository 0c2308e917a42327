import * as act from "./actions.ts"
import { doing, showMessage, still, type Transition } from "./actions.ts"
import { goTo, listAll } from "./browse.ts"
import { dryRunLines, dryRunRows } from "./dialog.ts"
import type { Past } from "./history.ts"
import { beginningOf, findsNothing, itemsOf, pageOf, withPosition } from "./items.ts"
import { modelOf } from "./model.ts"
import { open, openLogsOf } from "./pages.ts"
import { commandsFor, completions, type PaletteCommand } from "./palette.ts"
import { refusal } from "./past.ts"
import { readOnlyMessage } from "./read-only.ts"
import { type ChangePrompt, type Prompt, type State, top } from "./state.ts"
import { byEvents, byTime, playAt, togglePlay, toNow, toTime } from "./time-travel.ts"
import { views } from "./views.ts"
import { openWhy, selectedSubject } from "./why.ts"

const text_max = 500

type TextPrompt = Extract<Prompt, { text: string }>

/** Handles a key while a prompt is open. */
export function answerPrompt(state: State, prompt: Prompt, key: string): Transition {
  const closed: State = { ...state, prompt: undefined }
  if (prompt.type === "change") return answerChange(state, prompt, key)
  if (prompt.type === "confirm") {
    if (key === "y" || key === "Y" || key === "enter") return doing(closed, prompt.effect)
    return key === "n" || key === "N" || key === "esc" || key === "q" ? still(closed) : still(state)
  }
  if (key === "esc") return prompt.type === "filter" ? still(filtered(closed, "")) : still(closed)
  if (key === "enter") return submit(closed, prompt)
  const text = edited(state, prompt, key)
  if (text === undefined) return still(closed)
  const next: State = {
    ...state,
    prompt: prompt.type === "scale" ? { ...prompt, text, untouched: false } : { ...prompt, text },
  }
  return still(prompt.type === "filter" ? filtered(next, text) : next)
}

const scrollKeys: Readonly<Record<string, number>> = { j: 1, down: 1, k: -1, up: -1, pagedown: 10, pageup: -10 }

/**
 * Handles a key below a dry run. Only y confirms, and only once the dry run is on the screen, because one extra enter
 * must not remove a service.
 */
function answerChange(state: State, prompt: ChangePrompt, key: string): Transition {
  const closed: State = { ...state, prompt: undefined }
  const { change, request, dryRun } = prompt
  if (key === "y" || key === "Y") {
    return dryRun?.isRefused === false ? doing(closed, { type: "apply", change, request }) : still(state)
  }
  if (key === "n" || key === "N" || key === "esc" || key === "q") return still(closed)
  const scroll_max = Math.max(0, dryRunLines(state, prompt).length - dryRunRows(state))
  const scroll = Math.max(0, Math.min(scroll_max, prompt.scroll + (scrollKeys[key] ?? 0)))
  return still({ ...state, prompt: { ...prompt, scroll } })
}

/** The text after a key. Undefined after a backspace in an empty text. */
function edited(state: State, prompt: TextPrompt, key: string): string | undefined {
  const { type, text } = prompt
  const isChosen = type === "scale" && prompt.untouched
  if (key === "backspace") return text === "" ? undefined : [...text].slice(0, -1).join("")
  if (key === "ctrl-u") return ""
  if (key === "tab") return type === "palette" ? (completions(state, text)[0] ?? text) : text
  if ([...key].length !== 1 || text.length >= text_max) return text
  return isChosen ? key : text + key
}

/** Applies a filter. Lists are filtered while the user types. */
const filtered = (state: State, filter: string): State =>
  withPosition(state, { ...beginningOf(pageOf(state), state), filter })

/** Applies the filter that the user has submitted. If it finds nothing in the cluster view, the tasks are searched. */
function keepFilter(state: State, filter: string): Transition {
  const next = filtered(state, filter)
  if (!findsNothing(next)) return still(next)
  const tasks = listAll(filtered(state, ""), "tasks", filter)
  return itemsOf(tasks.state).length > 0 ? tasks : still(next)
}

function submit(state: State, prompt: TextPrompt): Transition {
  if (prompt.type === "filter") return keepFilter(state, prompt.text)
  if (prompt.type === "time") return toTime(state, prompt.text)
  if (prompt.type === "scale") return act.scale(state, { id: prompt.service, name: prompt.name }, prompt.text)
  if (prompt.type === "image") return act.setImage(state, { id: prompt.service, name: prompt.name }, prompt.text)
  return run(state, prompt.text.trim())
}

/** Runs a command of the palette. */
function run(state: State, line: string): Transition {
  if (line === "") return still(state)
  const [word = "", ...operands] = line.split(/\s+/)
  const known = commandsFor(state)
  const begun = known.filter(({ name }) => name.startsWith(word))
  const fitting = begun.length > 1 ? begun.filter(({ yields }) => !yields) : begun
  const command = known.find(({ name }) => name === word) ?? (fitting.length === 1 ? fitting[0] : undefined)
  if (command === undefined) {
    if (commandsFor({ ...state, isReadOnly: false }).some(({ name }) => name === word))
      return showMessage(state, readOnlyMessage)
    const like = fitting.length > 1 ? `: ${fitting.map(({ name }) => name).join(", ")}?` : ": press ? for the list"
    return showMessage(state, `unknown command ${word}${like}`, "bad")
  }
  return execute(state, command, operands)
}

/**
 * Runs a clock command while the past is shown, where it controls the playback. Returns undefined for other commands.
 */
function inPast(state: State, past: Past, name: string, operand: string): Transition | undefined {
  switch (name) {
    case "freeze":
      return past.playing ? togglePlay(state, past) : still(state)
    case "go":
      return past.playing ? still(state) : togglePlay(state, past)
    case "speed":
      return playAt(state, past, Number(operand.replace(/x$/, "") || Number.NaN))
    case "step":
      return operand === "" ? byEvents(state, 1) : byTime(state, Number(operand.replace(/ms$/, "")))
    default:
      return undefined
  }
}

function execute(state: State, { name, takes }: PaletteCommand, [first = "", second = ""]: string[]): Transition {
  const view = views.find((each) => each === name)
  if (view || name === "svc") return goTo(state, view ?? "services")
  if (name === "nodes" || name === "tasks") return listAll(state, name, first.replace(/^\//, ""))
  const refused = harmless.has(name) ? undefined : refusal(state)
  if (refused !== undefined) return showMessage(state, refused)
  const there = state.past && inPast(state, state.past, name, first)
  if (there !== undefined) return there
  if (name === "why") return openWhy(state, first === "" ? selectedSubject(state) : { id: first, name: first })
  if (name === "logs") return openLogsOf(state, first)
  if (takes === "node" || takes === "machine") return onNode(state, name, takes, first)
  if (takes === "service" || takes === "service and value") return onService(state, name, first, second)
  switch (name) {
    case "goto":
      return toTime(state, first)
    case "now":
      return toNow(state)
    case "heal":
      return act.heal(state)
    case "freeze":
      return act.freeze(state)
    case "go":
      return act.go(state)
    case "speed":
      return act.setSpeed(state, Number(first.replace(/x$/, "") || Number.NaN))
    case "step":
      return first === "" ? act.stepTime(state, "event") : act.stepTime(state, Number(first.replace(/ms$/, "")))
    case "help":
      return still({ ...state, help: true })
    default:
      return doing(state, { type: "quit" })
  }
}

/** Commands that are allowed while the past is shown. */
const harmless = new Set(["why", "node", "service", "goto", "now", "freeze", "go", "speed", "step", "help", "quit"])

function onNode(state: State, command: string, takes: "node" | "machine", name: string): Transition {
  const row = modelOf(state.status, state.unicode).cluster.nodes.find((node) => node.name === name || node.id === name)
  // A running host may not be a node yet.
  const node = row ?? (takes === "machine" && name !== "" ? { id: "", name } : act.selectedNode(state))
  if (name !== "" && row === undefined && takes === "node") return showMessage(state, `no such node: ${name}`, "bad")
  switch (command) {
    case "drain":
    case "pause":
      return act.setAvailability(state, node, command)
    case "activate":
      return act.setAvailability(state, node, "active")
    case "promote":
    case "demote":
      return act.setRole(state, node, command === "promote" ? "manager" : "worker")
    case "crash":
    case "start":
    case "cut":
      return act.confirmMachine(state, command, node)
    default: {
      if (node === undefined) return showMessage(state, "which node?", "bad")
      return still(open({ ...state, view: "cluster" }, { type: "node", id: node.id, name: node.name, position: top }))
    }
  }
}

function onService(state: State, command: string, name: string, operand: string): Transition {
  const row = modelOf(state.status, state.unicode).cluster.services.find(
    (each) => each.name === name || each.id === name,
  )
  if (name !== "" && row === undefined) return showMessage(state, `no such service: ${name}`, "bad")
  const service = row ?? act.selectedService(state)
  if (service === undefined) return showMessage(state, "which service?", "bad")
  switch (command) {
    case "scale":
      return act.scale(state, service, operand)
    case "restart":
    case "rollback":
      return act.changeService(state, command, service)
    case "shell":
      return act.openShell(state, service)
    case "image":
      return operand === "" ? act.askImage(state, service) : act.setImage(state, service, operand)
    case "remove":
      return act.propose(state, { type: "remove", kind: "services", id: service.id, name: service.name })
    default: {
      const page = { type: "service", id: service.id, name: service.name, position: top } as const
      return still(open({ ...state, view: "services" }, page))
    }
  }
}
