import { shownLine } from "../../../core/shown-text.ts"
import type { Line } from "./line.ts"

/** Writes progress lines. Remembers what is on the screen. */
export interface Display {
  show(line: Line): string
}

/** Progress without a terminal: prints every line that has no bar. */
export const plainDisplay: Display = {
  show: (line) => (line.bar === undefined ? `${textOf(line)}\n` : ""),
}

/** The text of a line, without its bar. */
const textOf = ({ id, text }: Line): string => shownLine(`${id === "" ? "" : `${id}: `}${text}`)

/** Progress on a terminal `columns` wide. Lines with the same ID are updated in place. */
export function terminalDisplay(columns: number): Display {
  let rows: string[] = []
  return {
    show(line) {
      if (line.final === true || line.id === "") {
        rows = []
        return `${textOf(line)}\n`
      }
      const isNew = !rows.includes(line.id)
      if (isNew) rows.push(line.id)
      const up = rows.length - rows.indexOf(line.id)
      // A line that wraps could not be updated in place.
      const text = textOf(line).slice(0, Math.max(20, columns - 2))
      const content = `${text} ${bar(line, columns)}`
      return `${isNew ? "\n" : ""}\x1b[${up}A\x1b[2K\r${content}\r\x1b[${up}B`
    },
  }
}

function bar(line: Line, columns: number): string {
  if (line.bar === undefined || columns < 110) return ""
  const filled = Math.min(50, Math.trunc(Math.trunc((line.bar.current / line.bar.total) * 100) / 2))
  return `[${"=".repeat(filled)}>${" ".repeat(50 - filled)}] `
}
