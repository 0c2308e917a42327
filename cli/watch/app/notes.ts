import { type Line, type Picture, span, wrap } from "../text.ts"
import { printable } from "../width.ts"
import type { State } from "./state.ts"

/**
 * The simulation's notes, such as what it has assumed. They take at most a third of the screen, and each gets at least
 * a line while there is room. If they do not fit, the last line says where they all are.
 */
export function noteLines({ status, size, unicode }: State): Picture {
  const all = (status.simulation?.notes ?? []).map((text) => wrap(printable(text, unicode), size.columns - 6))
  const third = Math.floor(size.rows / 3)
  const fits = all.flat().length <= third
  const room = Math.max(1, fits ? third : third - 1)
  const notes = all.slice(-room)
  let spare = room - notes.length
  const lines = notes.flatMap((lines) => {
    const shown = lines.slice(0, 1 + spare)
    spare -= shown.length - 1
    return shown.map((text, at) => (at === shown.length - 1 && shown.length < lines.length ? `${text} ...` : text))
  })
  return [...lines, ...(fits ? [] : ["For all notes: drydock why"])].map(
    (text): Line => [span(` ${text}`, { fg: "gold" })],
  )
}
