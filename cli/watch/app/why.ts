import { clock } from "../title.ts"
import { type Named, selectedNode, selectedService, showMessage, still, type Transition } from "./actions.ts"
import { chosenItem, pageOf } from "./items.ts"
import { open } from "./pages.ts"
import { type State, top } from "./state.ts"

/** The task, service or node that is selected. */
export function selectedSubject(state: State): Named | undefined {
  const item = chosenItem(state)
  if (item?.type === "task") return { id: item.id, name: item.name }
  return item?.type === "service" || pageOf(state)?.type === "service" ? selectedService(state) : selectedNode(state)
}

/** Opens what has happened to a task, service or node. */
export function openWhy(state: State, subject: Named | undefined): Transition {
  if (subject === undefined) return showMessage(state, "select a node, service or task first")
  const { name } = subject
  const isMentioned = (word: string): boolean => word === name || word.startsWith(`${name}.`)
  const events = state.events.filter(({ text }) => text.split(/[\s:,()]+/).some(isMentioned))
  const lines = events.length > 0 ? events.map(({ at, text }) => `${clock(at)}  ${text}`) : ["no recent events"]
  return still(open(state, { type: "text", name: `${name} why`, lines, position: top }))
}
