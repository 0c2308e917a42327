import { type Line, type Picture, span, wrap } from "../text.ts"
import { printable } from "../width.ts"
import type { State } from "./state.ts"

/**
 * The simulation's notes, such as what it has assumed. They take at most a third of the screen, and each gets at least
 * a line while there is room.
 */
export function noteLines({ status, size, unicode }: State): Picture {
  const room = Math.floor(size.rows / 3)
  const notes = (status.simulation?.notes ?? [])
    .slice(-room)
    .map((text) => wrap(printable(text, unicode), size.columns - 6))
  let spare = room - notes.length
  return notes.flatMap((lines) => {
    const shown = lines.slice(0, 1 + spare)
    spare -= shown.length - 1
    const end = shown.length < lines.length ? " ..." : ""
    return shown.map((text, at): Line => [span(` ${text}${at === shown.length - 1 ? end : ""}`, { fg: "gold" })])
  })
}
