import { dropCells, wrapLine } from "../../program-text.ts"
import { type Line, lineWidth } from "../../text.ts"
import { widthOf } from "../../width.ts"
import { matching } from "../filter.ts"
import { bodyRows } from "../layout.ts"
import type { ListPosition, LogPage, State } from "../state.ts"
import type { LogLine } from "./log.ts"

/** A row of one of the filtered lines. */
interface Place {
  readonly line: number
  readonly row: number
}

export interface LogRow {
  readonly line: LogLine
  readonly content: Line
  readonly isContinuation: boolean
}

export const timeWidth = "12:00:00.000 ".length

const isBefore = (a: Place, b: Place): boolean => (a.line - b.line || a.row - b.row) < 0

/** The visible part of a log. It wraps only the lines that it passes, so a long log is as quick as a short one. */
export class LogWindow {
  readonly lines: ReadonlyArray<LogLine>
  readonly height: number
  readonly sourceWidth: number
  /** The width for the text, without the margin. */
  readonly width: number
  readonly #page: LogPage

  constructor(state: State, page: LogPage) {
    const { columns } = state.size
    this.#page = page
    this.lines = matching(page.lines, page.position.filter)
    this.height = Math.max(1, bodyRows(state) - (page.ended === undefined ? 1 : 2))

    const widest = page.lines.reduce((most, { source }) => Math.max(most, widthOf(source.text)), 0)
    this.sourceWidth = Math.min(widest, Math.floor(columns / 3))
    this.width = Math.max(2, columns - this.sourceWidth - (page.showsTime ? timeWidth : 0) - 4)
  }

  rows(): ReadonlyArray<LogRow> {
    const top = this.#top()
    const rows: Array<LogRow> = []
    for (const line of this.lines.slice(top.line, top.line + this.height)) {
      if (rows.length >= top.row + this.height) break
      for (const [i, content] of this.#rowsOf(line).entries()) rows.push({ line, content, isContinuation: i > 0 })
    }
    return rows.slice(top.row, top.row + this.height)
  }

  /** Returns the position this many rows further down. Scrolling down to the end follows the log again. */
  scrolled(rows: number): Partial<ListPosition> {
    const place = this.#moved(this.#top(), rows)
    const follow = rows > 0 && !isBefore(place, this.#lastTop())
    return { id: this.lines[place.line]?.id ?? "", index: place.row, follow }
  }

  /** The column at which the end of the longest visible line shows. */
  lastColumn(): number {
    return Math.max(0, ...this.rows().map(({ line }) => lineWidth(line.content) - this.width))
  }

  #top(): Place {
    const { follow, id, index } = this.#page.position
    const last = this.#lastTop()
    if (follow) return last
    const line = this.lines.findIndex((line) => line.id === id)
    // The line may have been dropped, or have fewer rows after a resize.
    const place = line < 0 ? { line: 0, row: 0 } : { line, row: Math.min(index, this.#heightOf(line) - 1) }
    return isBefore(place, last) ? place : last
  }

  #lastTop(): Place {
    return this.#moved({ line: this.lines.length, row: 0 }, -this.height)
  }

  #moved(from: Place, rows: number): Place {
    let { line } = from
    let row = from.row + rows
    while (row < 0 && line > 0) row += this.#heightOf(--line)
    while (line < this.lines.length && row >= this.#heightOf(line)) row -= this.#heightOf(line++)
    return { line, row: Math.max(0, row) }
  }

  #heightOf(index: number): number {
    const line = this.lines[index]
    return line ? this.#rowsOf(line).length : 1
  }

  #rowsOf({ content }: LogLine): ReadonlyArray<Line> {
    return this.#page.wraps ? wrapLine(content, this.width) : [dropCells(content, this.#page.column)]
  }
}
