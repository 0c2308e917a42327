import type { ProgressMessage } from "../../client/stream.ts"
import { humanSize } from "../../core/go/units.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Cli } from "../cli.ts"
import { drawn } from "../written.ts"

/** Prints what an engine reports while it pulls, pushes or builds, as docker does. */
export function progressPrinter(write: Cli["out"], isTerminal: boolean): (message: ProgressMessage) => void {
  const show = isTerminal ? onTerminal() : plainLine
  return (message) => {
    if (message.stream !== undefined) write(message.stream)
    else if (message.status !== undefined) write(drawn(show(message)))
  }
}

const shown = ({ id = "", status = "" }: ProgressMessage): string => shownLine(`${id === "" ? "" : `${id}: `}${status}`)

/** A message for output that cannot be redrawn. Those that only report progress are left out. */
const plainLine = (message: ProgressMessage): string =>
  (message.progressDetail?.current ?? 0) > 0 || (message.progressDetail?.total ?? 0) > 0 ? "" : `${shown(message)}\n`

/** Formats messages for a terminal, where each layer keeps its line. */
function onTerminal(): (message: ProgressMessage) => string {
  const rows: string[] = []
  return (message) => {
    const { id = "", progressDetail } = message
    if (id === "" || progressDetail === undefined) {
      rows.length = 0
      return `${shown(message)}\n`
    }
    const isNew = !rows.includes(id)
    if (isNew) rows.push(id)
    const up = rows.length - rows.indexOf(id)
    const text = `${shown(message)} ${message.progress === undefined ? progressBar(progressDetail) : shownLine(message.progress)}`
    return `${isNew ? "\n" : ""}\u001b[${up}A\u001b[2K\r${text}\r\u001b[${up}B`
  }
}

const width = 50

/** A progress bar like those of engines before Docker 29: "[=====>       ]  1.2MB/12MB". Empty without counts. */
export function progressBar({
  current = 0,
  total = 0,
}: {
  readonly current?: number
  readonly total?: number
}): string {
  if (current <= 0 && total <= 0) return ""
  const done = humanSize(current).padStart(8)
  if (total <= 0 || current > total) return done
  const filled = Math.floor((width * current) / total)
  return `[${"=".repeat(filled)}>${" ".repeat(width - filled)}] ${done}/${humanSize(total)}`
}
