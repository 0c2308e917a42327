import { clip, type Line, type Picture, type Style, sized, span } from "../../text.ts"
import { printable } from "../../width.ts"
import { counted } from "../../words.ts"
import { modelOf } from "../model.ts"
import type { LogPage, State } from "../state.ts"
import { type LogRow, LogWindow, timeWidth } from "./window.ts"

const faint: Style = { fg: "faint" }

export function logView(state: State, page: LogPage): Picture {
  const { bar, ellipsis } = modelOf(state.status, state.unicode).glyphs
  const window = new LogWindow(state, page)

  // The bar marks where a line begins. The top row names its task even in the middle of a line.
  const draw = ({ line, content, isContinuation }: LogRow, index: number): Line => {
    const isLabelled = !isContinuation || index === 0
    return [
      span(" "),
      ...sized(isLabelled ? [span(line.time.slice(11, 23), faint)] : [], page.showsTime ? timeWidth : 0),
      ...sized(isLabelled ? [line.source] : [], window.sourceWidth, ellipsis),
      span(isContinuation ? "   " : ` ${page.column > 0 ? ellipsis : bar} `, faint),
      ...clip(content, window.width, ellipsis),
    ]
  }

  const end = page.ended === undefined ? [] : [[span(` ${printable(page.ended, state.unicode)}`, faint)]]
  return [heading(page, window.lines.length), ...window.rows().map(draw), ...end]
}

function heading({ lines, position, wraps, column }: LogPage, matches: number): Line {
  if (lines.length === 0) return [span(" no lines yet", faint)]
  const all = counted(lines.length, "line")
  return [
    span(position.filter === "" ? ` ${all}` : ` ${matches} of ${all}`, faint),
    position.follow ? span("   autoscroll on", faint) : span("   autoscroll off", { fg: "warn" }),
    span(wraps ? "   wrap on" : "   wrap off", faint),
    span(column > 0 ? `   from column ${column + 1}` : "", { fg: "warn" }),
  ]
}
