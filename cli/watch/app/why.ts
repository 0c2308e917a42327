import { clock } from "../title.ts"
import { doing, type Named, selectedNode, selectedService, showMessage, still, type Transition } from "./actions.ts"
import { chosenItem, chosenProblem, pageOf } from "./items.ts"
import { modelOf } from "./model.ts"
import { open } from "./pages.ts"
import { type State, top } from "./state.ts"

/** The task, service or node that is selected. */
export function selectedSubject(state: State): Named | undefined {
  const item = chosenItem(state)
  if (item?.type === "task") return { id: item.id, name: item.name }
  const problem = chosenProblem(state)
  if (problem) {
    // `why` knows neither volumes nor the cluster as a whole.
    const { Kind, ID, Name } = problem.Subject
    if (Kind !== "volume" && Kind !== "cluster") return { id: ID, name: Name }
    return problem.Services.map((name) => ({ id: name, name }))[0]
  }
  return item?.type === "service" || pageOf(state)?.type === "service" ? selectedService(state) : selectedNode(state)
}

/**
 * Opens a page that explains what has happened to a task, service or node. Until the leader answers, the page shows the
 * recent events that mention it.
 */
export function openWhy(state: State, subject: Named | undefined): Transition {
  if (subject === undefined) return showMessage(state, "select a node, service or task first")
  const { id, name } = subject
  const isMentioned = (word: string): boolean => word === name || word.startsWith(`${name}.`)
  const events = modelOf(state.status, state.unicode)
    .cluster.events.filter(({ text }) => text.split(/[\s:,()]+/).some(isMentioned))
    .map(({ at, text }) => `${clock(at)}  ${text}`)
  const known = events.length > 0 ? events : ["no recent events"]
  const page = { type: "text", name: `${name} why`, position: top } as const
  // The leader cannot be asked about the past.
  if (state.past !== undefined) return still(open(state, { ...page, lines: known }))
  const request = state.requests + 1
  const asking = { ...page, request, lines: ["Asking the leader. Recent events:", ...known] }
  return doing(open({ ...state, requests: request }, asking), { type: "why", id, request })
}

export type WhyAnswer = { readonly lines: ReadonlyArray<string> } | { readonly error: string }

/** Puts the leader's answer on the page that waits for it. Without an answer, the page keeps its events. */
export function withWhy(state: State, request: number, answer: WhyAnswer): State {
  const pages = state.pages.map((page) => {
    if (page.type !== "text" || page.request !== request) return page
    if ("lines" in answer) return { ...page, lines: answer.lines }
    return { ...page, lines: [`No explanation: ${answer.error}`, "Recent events:", ...page.lines.slice(1)] }
  })
  return { ...state, pages }
}
