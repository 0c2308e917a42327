import { descope } from "../../../../core/model/stack.ts"
import { coloursOf } from "../../colours.ts"
import { programLine } from "../../program-text.ts"
import { plainText, type Span, span } from "../../text.ts"
import { printable } from "../../width.ts"
import { modelOf, taskName } from "../model.ts"
import type { LogPage, State } from "../state.ts"
import type { LogLine, LogSubject, ReceivedLine } from "./log.ts"

const lines_max = 5_000

/** Adds the lines that have arrived to their stream's page. `ended` is the reason if the stream has ended. */
export function withLogs(state: State, stream: number, more: ReadonlyArray<ReceivedLine>, ended?: string): State {
  const pages = state.pages.map((page) =>
    page.type === "logs" && page.stream === stream ? { ...withLines(state, page, more), ended } : page,
  )
  return { ...state, pages }
}

function withLines(state: State, page: LogPage, more: ReadonlyArray<ReceivedLine>): LogPage {
  const sourceOf = sourceNamer(state, page.subject)
  let newest = page.lines.at(-1)?.time ?? ""
  const added = more.map((line, i): LogLine => {
    const { text, time = newest } = line
    if (time > newest) newest = time
    const source = sourceOf(line)
    const content = programLine(text, state.unicode)
    return { id: String(page.received + i), time, source, content, words: `${source.text} ${plainText(content)}` }
  })

  // The earlier lines arrive task by task, so they are sorted by time to interleave them.
  const lines = [...page.lines, ...added].sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time))
  return { ...page, lines: lines.slice(-lines_max), received: page.received + added.length }
}

/** Returns a function that names a line's task. Lines are named when they arrive, because they outlive their tasks. */
function sourceNamer({ status, unicode }: State, subject: LogSubject): (line: ReceivedLine) => Span {
  const model = modelOf(status, unicode)
  const colours = coloursOf(status.services)
  return ({ serviceId, taskId }) => {
    if (subject.type === "task" || serviceId === undefined) return span("")
    const task = model.tasksOfService.get(serviceId)?.find(({ ID }) => ID === taskId)
    // A line may come from a task that the status does not have yet. It then gets the service's name.
    let name = task ? taskName(task, model) : (model.services.get(serviceId)?.Spec.Name ?? serviceId.slice(0, 12))
    if (task && task.Slot === undefined) name += `@${model.nodes.get(task.NodeID ?? "")?.Description.Hostname ?? "?"}`
    if (subject.type === "stack") name = descope(subject.id, name)
    return span(printable(name, unicode), { fg: colours.get(serviceId) ?? "faint" })
  }
}
