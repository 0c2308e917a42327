import { humanSize } from "../../core/go/units.ts"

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
