import { evidenceOf, remediesOf } from "../../../nodes/protocol/problem.ts"
import * as act from "./actions.ts"
import { doing, showMessage, still, type Transition } from "./actions.ts"
import { chosenItem, pageOf } from "./items.ts"
import { emptyLog, type LogSubject } from "./logs/log.ts"
import { modelOf } from "./model.ts"
import { describeLines } from "./object-lines.ts"
import { canGoBack, refusal } from "./past.ts"
import { bottom, type Page, type State, top } from "./state.ts"
import { goToPast } from "./time-travel.ts"

export const open = (state: State, page: Page): State => ({ ...state, pages: [...state.pages, page] })

export function openSelected(state: State): Transition {
  const item = chosenItem(state)
  switch (item?.type) {
    case "problem": {
      const { ID, Subject, Cause } = item.problem
      const evidence = evidenceOf(item.problem).map((line) => `  ${line}`)
      const lines = [Cause, ...evidence, ...remediesOf(item.problem).flatMap((line) => ["", line])]
      return still(open(state, { type: "text", name: `${Subject.Name} problem`, problem: ID, lines, position: top }))
    }
    case "node":
      return still(open(state, { type: "node", id: item.id, name: item.node.name, position: top }))
    case "manager": {
      const known = modelOf(state.status, state.unicode).nodes.has(item.manager.nodeId)
      if (!known) return showMessage(state, `${item.manager.name} is not a node of the cluster`)
      return still(open(state, { type: "node", id: item.manager.nodeId, name: item.manager.name, position: top }))
    }
    case "service":
      return still(open(state, { type: "service", id: item.id, name: item.service.name, position: top }))
    case "release":
    case "task":
      return openText(state, "describe", describeLines)
    case "event":
      return canGoBack(state) ? goToPast(state, { at: item.event.at }) : openText(state, "describe", describeLines)
    case "resource": {
      const { name, content } = item.resource
      if (content === undefined) return openText(state, "describe", describeLines)
      return still(
        open(state, { type: "text", name, lines: content.replaceAll("\t", "    ").split(/\r?\n/), position: top }),
      )
    }
    default:
      return still(state)
  }
}

/** Opens the full text of the selected object. */
export function openText(state: State, what: string, lines: (object: unknown) => ReadonlyArray<string>): Transition {
  const item = chosenItem(state)
  const model = modelOf(state.status, state.unicode)
  const page = pageOf(state)
  const named = (name: string, object: unknown): Transition =>
    still(open(state, { type: "text", name: `${name} ${what}`, lines: lines(object), position: top }))

  switch (item?.type) {
    case "node":
      return named(item.node.name, model.nodes.get(item.id))
    case "problem":
      return named(item.problem.Subject.Name, item.problem)
    case "manager":
      return named(item.manager.name, item.manager)
    case "service":
      return named(item.service.name, model.services.get(item.id))
    case "task":
      return named(item.name, item.task)
    case "event":
      return named("event", item.event)
    case "resource":
      return named(item.resource.name, item.resource.object)
    case "release": {
      const { isLatest: _, ...release } = item.release
      return named(`${release.Stack} ${release.Number}`, release)
    }
    case "line":
      return still(state)
    default:
      if (page?.type === "node") return named(page.name, model.nodes.get(page.id))
      if (page?.type === "service") return named(page.name, model.services.get(page.id))
      return showMessage(state, "nothing is selected")
  }
}

export function openLogs(state: State, scope: "selection" | "stack" = "selection"): Transition {
  const refused = refusal(state)
  if (refused !== undefined) return showMessage(state, refused)
  const item = chosenItem(state)
  if (item?.type === "release") return followStack(state, item.release.Stack)
  if (item?.type === "task" && scope === "selection") return followLogs(state, item.name, { type: "task", id: item.id })

  const service = act.selectedService(state)
  if (service === undefined) return showMessage(state, "select a service or task first (view 1 or 3)")
  if (scope === "selection") return followLogs(state, service.name, { type: "service", id: service.id })
  const stack = modelOf(state.status, state.unicode).cluster.services.find(({ id }) => id === service.id)?.stack
  return stack ? followStack(state, stack) : showMessage(state, `${service.name} is not in a stack`)
}

/** Opens the log of the service with this name or, if there is none, of the stack. */
export function openLogsOf(state: State, name: string): Transition {
  if (name === "") return openLogs(state)
  const { services } = modelOf(state.status, state.unicode).cluster
  const service = services.find((row) => row.name === name || row.id === name)
  if (service) return followLogs(state, service.name, { type: "service", id: service.id })
  if (services.some(({ stack }) => stack === name)) return followStack(state, name)
  return showMessage(state, `no such service or stack: ${name}`, "bad")
}

const followStack = (state: State, stack: string): Transition => followLogs(state, stack, { type: "stack", id: stack })

function followLogs(state: State, name: string, subject: LogSubject): Transition {
  const stream = state.requests + 1
  const page: Page = { type: "logs", name: `${name} logs`, stream, position: bottom, ...emptyLog(subject) }
  // Only one log is followed at a time, so an earlier one would stop updating.
  const pages = state.pages.filter(({ type }) => type !== "logs")
  return doing(open({ ...state, pages, requests: stream }, page), { type: "logs", subject, stream })
}
