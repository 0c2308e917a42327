import { naturalCompare } from "../../../core/go/natural-order.ts"
import type { LogEntryView } from "../../../nodes/protocol/status.ts"
import type { ManagerRow } from "../cluster-view.ts"
import { listing, titleStyle } from "../table.ts"
import { blank, clip, type Line, type Picture, type Style, sized, span } from "../text.ts"
import { clock } from "../title.ts"
import { printable, widthOf } from "../width.ts"
import { type Item, selectionOf } from "./items.ts"
import { bodyRows } from "./layout.ts"
import { type Model, modelOf } from "./model.ts"
import { raftColumns } from "./raft-columns.ts"
import { messageLines } from "./raft-messages.ts"
import type { State } from "./state.ts"

const faint: Style = { fg: "faint" }
const messages_max = 8
/** How many changes of leader are shown. */
const history_max = 5

/** The Raft view: managers, their messages, earlier leaders, and the ends of their logs. */
export function raftView(state: State, items: ReadonlyArray<Item>): Picture {
  const model = modelOf(state.status, state.unicode)
  const { columns } = state.size
  const height = bodyRows(state)
  const managers = items.flatMap((item) => (item.type === "manager" ? [item.manager] : []))
  const table = listing(
    columns,
    Math.min(managers.length + 1, Math.max(2, Math.floor(height / 2))),
    model.glyphs,
    raftColumns(state, model),
    managers,
    selectionOf(state, items),
  )
  const room = height - table.length
  const space: Picture = room > 8 ? [blank] : []
  const messages = messageLines(state, Math.max(0, Math.min(messages_max, Math.floor(room / 4))))
  const left = room - messages.length
  const history = leadershipLines(state, Math.min(history_max, Math.max(0, Math.floor(left / 3) - 1)))
  const sections = [messages, history].filter(({ length }) => length > 0)
  const above = [...table, ...space, ...sections.flatMap((lines) => [...lines, ...space])]
  const logs = logLines(model, managers, columns, height - above.length)
  return [...above, ...logs].slice(0, height).map((line) => clip(line, columns, model.glyphs.ellipsis))
}

function leadershipLines({ leadership, status, past, unicode }: State, count: number): Picture {
  if (count < 1) return []
  const emptyText = past ? "no leader yet" : "no election among the recent events"
  const last = leadership.slice(-count)
  const { leader } = modelOf(status, unicode).quorum
  const remark = last.length === 0 ? emptyText : leader === undefined && "no leader now"
  const heading: Line = [span(" LEADERSHIP", titleStyle), span(remark ? `  ${remark}` : "", faint)]
  const lines = last.toReversed().map(({ at, text, facts }, i): Line => {
    // The last winner of an election may have crashed since, or lost its quorum.
    const leads = i === 0 && leader !== undefined && (facts?.name ?? leader.name) === leader.name
    return [
      span(` ${clock(at)}  `, faint),
      span(printable(leads ? text : text.replace(" leads ", " led "), unicode), leads ? { fg: "good" } : {}),
      span(leads && status.now > at ? `  for ${Math.floor((status.now - at) / 1000)}s` : "", faint),
    ]
  })
  return [heading, ...lines]
}

const indexWidth = 9
const cellWidth_max = 16

/**
 * Draws the ends of the managers' logs. Each index has a row, with the entry's term in each log and what the entry did.
 * Committed entries are marked.
 */
function logLines({ glyphs }: Model, managers: ReadonlyArray<ManagerRow>, columns: number, height: number): Picture {
  const shown = managers
    .filter(({ log }) => log !== undefined && log.length > 0)
    .sort((a, b) => naturalCompare(a.name, b.name))
  if (shown.length === 0 || height < 2) return []
  const width = Math.min(cellWidth_max, Math.max(9, ...shown.map(({ name }) => widthOf(name) + 2)))
  const kept = shown.slice(0, Math.max(1, Math.floor((columns - indexWidth) / width)))
  const last = kept.reduce((most, { lastIndex }) => Math.max(most, lastIndex), 0)
  const first = kept.reduce((least, { log = [] }) => Math.min(least, log[0]?.index ?? last), last)
  const logs = kept.map(({ log = [] }) => new Map(log.map((entry) => [entry.index, entry])))
  const heading: Line = [
    ...sized([span(" LOG", titleStyle)], indexWidth),
    ...kept.flatMap(({ name }) => [...sized([span(name, faint)], width - 1, glyphs.ellipsis), span(" ")]),
    span(`ENTRY  (${glyphs.committed} committed, t: term)`, faint),
  ]
  const rows: Line[] = []
  for (let index = last; index > Math.max(first - 1, last - (height - 1)); index--) {
    const entries = logs.map((log) => log.get(index))
    const cells = kept.flatMap((manager, i) => [
      ...sized(entryCell(entries[i], manager, glyphs.committed), width - 1, glyphs.ellipsis),
      span(" "),
    ])
    const summary = span(printable(rowSummary(entries), glyphs.unicode))
    rows.push([...sized([span(` ${index}`, faint)], indexWidth), ...cells, summary])
  }
  return [heading, ...rows]
}

/**
 * Summarizes the entries at one index. Entries of one index and term are the same entry. Where logs disagree, each
 * version is named with its term.
 */
function rowSummary(entries: ReadonlyArray<LogEntryView | undefined>): string {
  const byTerm = new Map(entries.flatMap((entry) => (entry ? [[entry.term, entry] as const] : [])))
  return [...byTerm.values()]
    .sort((a, b) => b.term - a.term)
    .map(
      ({ term, kind, summary, text }) => `${byTerm.size > 1 ? `t${term}: ` : ""}${summary ?? text ?? kindWords[kind]}`,
    )
    .join("; ")
}

/** The description of each kind of log entry, for a status that has no descriptions of its own. */
const kindWords = {
  command: "",
  configuration: "change the set of managers",
  empty: "a new leader starts its term",
} as const

const termColours = ["sky", "orange", "mint", "orchid", "gold", "violet", "aqua", "lime"] as const

/** Draws a log entry. Entries of one term have one colour. */
function entryCell(entry: LogEntryView | undefined, { commit }: ManagerRow, committed: string): Line {
  if (entry === undefined) return blank
  const colour = termColours[entry.term % termColours.length] ?? "sky"
  const isCommitted = entry.index <= commit
  return [
    span(isCommitted ? `${committed} ` : "  ", { fg: "good" }),
    span(`t${entry.term}`, { fg: colour, bold: isCommitted }),
  ]
}
