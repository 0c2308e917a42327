import { escapeSequence } from "../../core/escape-sequence.ts"
import { styleAfter } from "./program-colours.ts"
import { type Line, type Span, type Style, span } from "./text.ts"
import { marks_max, printable, takeWidth, widthOf } from "./width.ts"

const token = new RegExp(
  [String.raw`\x1b\[(?<colours>[\d;:]*)m`, escapeSequence, String.raw`(?<text>\t|[^\x1b\t]+)`].join("|"),
  "g",
)

const tabStop = 8

/** A line of a program's output with its colours and indentation. Every other escape sequence is dropped. */
export function programLine(output: string, unicode: boolean): Line {
  const line: Array<Span> = []
  let style: Style = {}
  let column = 0

  for (const { groups: { colours, text } = {} } of output.trimEnd().matchAll(token)) {
    if (colours !== undefined) style = styleAfter(style, colours)
    if (text === undefined) continue
    // The text is converted word by word, because `printable` may merge spaces.
    const shown =
      text === "\t"
        ? " ".repeat(tabStop - (column % tabStop))
        : text.normalize().replace(/[^ ]+/g, (word) => printable(word, unicode))
    column += widthOf(shown)
    if (shown !== "") line.push(span(shown, style))
  }
  return line
}

const textOf = (line: Line): string => line.map(({ text }) => text).join("")

/** Slices a line as `slice` does its text. */
function sliceLine(line: Line, start: number, end = Number.POSITIVE_INFINITY): Line {
  const parts: Array<Span> = []
  let offset = 0
  for (const part of line) {
    if (offset >= end) break
    const text = part.text.slice(Math.max(0, start - offset), end - offset)
    if (text !== "") parts.push({ ...part, text })
    offset += part.text.length
  }
  return parts
}

/** Breaks a line into rows of at least two cells, after a space where possible. No character is lost. */
export function wrapLine(line: Line, width: number): ReadonlyArray<Line> {
  const text = textOf(line)
  const cells = Math.max(2, width)
  const rows: Array<Line> = []
  let start = 0
  do {
    // A cell holds a character and its marks, each of at most two code units.
    const head = takeWidth(text.slice(start, start + 2 * (1 + marks_max) * cells), cells)
    const afterSpace = head.lastIndexOf(" ") + 1
    const isLast = start + head.length === text.length
    const end = start + (!isLast && afterSpace > head.length / 2 ? afterSpace : head.length)
    rows.push(sliceLine(line, start, end))
    start = end
  } while (start < text.length)
  return rows
}

/** A line without its first cells. A space stands for half of a wide character. */
export function dropCells(line: Line, cells: number): Line {
  const text = textOf(line)
  const dropped = takeWidth(text, cells)
  if (widthOf(dropped) === cells || dropped === text) return sliceLine(line, dropped.length)
  return [span(" "), ...sliceLine(line, takeWidth(text, cells + 1).length)]
}
