import { pageOf, withPosition } from "../items.ts"
import type { LogPage, State } from "../state.ts"
import { LogWindow } from "./window.ts"

export const logHints = ["esc back", "w wrap", "s autoscroll", "t times"]

export const logHelp = [
  ["j k g G", "down, up, first line, last line"],
  ["ctrl-F ctrl-B", "a page down, up"],
  ["left right", "scroll sideways"],
  ["w", "wrap long lines, or cut them off"],
  ["s", "autoscroll off, on"],
  ["t", "show each line's time, in UTC"],
  ["/text", "only lines with this text or task name"],
  ["/!text", "only lines without it; also /error !timeout !web.2"],
  ["m", "mouse off (to copy text), on"],
  ["esc", "clear the filter; go back, where ? lists the other keys"],
] as const

/** The state after a key of an open log. Undefined if the key has its usual meaning. */
export function afterLogKey(state: State, key: string): State | undefined {
  const page = pageOf(state)
  if (page?.type !== "logs") return undefined
  const window = new LogWindow(state, page)
  const changed = (change: Partial<LogPage>): State => ({
    ...state,
    pages: state.pages.with(-1, { ...page, ...change }),
  })

  const rows = rowsFor(key, window.height)
  if (rows !== undefined) return withPosition(state, window.scrolled(rows))

  const step = Math.ceil(window.width / 2)
  switch (key) {
    case "g":
    case "home":
      return withPosition(state, { id: window.lines[0]?.id ?? "", index: 0, follow: false })
    case "G":
    case "end":
      return withPosition(state, { follow: true })
    case "s":
      return withPosition(state, { ...window.scrolled(0), follow: !page.position.follow })
    case "right":
      return changed({ wraps: false, column: Math.min(page.column + step, window.lastColumn()) })
    case "left":
      return changed({ column: Math.max(0, page.column - step) })
    case "w":
      return changed({ wraps: !page.wraps, column: 0 })
    case "t":
      return changed({ showsTime: !page.showsTime })
    default:
      return undefined
  }
}

function rowsFor(key: string, height: number): number | undefined {
  const half = Math.ceil(height / 2)
  const down: Record<string, number> = { j: 1, down: 1, "ctrl-d": half, "ctrl-f": height, pagedown: height }
  const up: Record<string, number> = { k: -1, up: -1, "ctrl-u": -half, "ctrl-b": -height, pageup: -height }
  return down[key] ?? up[key]
}
