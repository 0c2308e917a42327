// What nodes have printed, for the report of a failure.
import { counted } from "../../../core/counted.ts"
import { escapeSequence } from "../../../core/escape-sequence.ts"
import type { Millis } from "../../../core/instant.ts"
import { shortened, shownLine } from "../../../core/shown-text.ts"
import { offset } from "../property/target.ts"

/** One write of a node to the console, standard output or standard error. */
export interface Printed {
  readonly at_ms: Millis
  readonly id: string
  readonly text: string
}

const linesOfNode_max = 5
const line_max = 200

/** Lists the last lines of each node, in the order in which they were printed. */
export function describePrinted(printed: ReadonlyArray<Printed>, showsAll: boolean): ReadonlyArray<string> {
  const escapes = new RegExp(escapeSequence, "g")
  const lines = printed.flatMap((write) => {
    const texts = write.text.replace(escapes, "").split(/\r?\n/)
    return texts.filter((text) => text.trim() !== "").map((text) => ({ ...write, text }))
  })
  const describe = ({ at_ms, id, text }: Printed): string =>
    `${offset(at_ms)} ${id}: ${shownLine(showsAll ? text : shortened(text, line_max))}`
  if (showsAll) return lines.map(describe)

  const ids = [...new Set(lines.map(({ id }) => id))]
  const last = new Set(ids.flatMap((id) => lines.filter((line) => line.id === id).slice(-linesOfNode_max)))
  const rest = lines.length - last.size
  const gap = rest > 0 ? [`... ${counted(rest, "more line")} (trace: true shows all)`] : []
  return [...gap, ...lines.filter((line) => last.has(line)).map(describe)]
}
