import { clickable, type Line, lineWidth, type Style, sized, span } from "../text.ts"
import { printable } from "../width.ts"
import { positionOf } from "./items.ts"
import { modelOf } from "./model.ts"
import type { State } from "./state.ts"
import { keyOf, type View, views } from "./views.ts"

const shortNames: Partial<Record<View, string>> = { networks: "Nets", volumes: "Vols" }
const shortestNames: Partial<Record<View, string>> = { ...shortNames, services: "Svcs", secrets: "Sec", configs: "Cfg" }
const fullName = (view: View): string => view.charAt(0).toUpperCase() + view.slice(1)

interface Form {
  readonly name: (view: View, isOpen: boolean) => string
  /** Two spaces between tabs instead of one. */
  readonly isSpaced?: true
  /** Tabs that are not open show only their key. */
  readonly isBare?: true
}

/** Ways to write the tabs, the widest first. */
const forms: ReadonlyArray<Form> = [
  { name: fullName, isSpaced: true },
  { name: fullName },
  { name: (view) => shortNames[view] ?? fullName(view) },
  { name: (view, isOpen) => (isOpen ? shortNames : shortestNames)[view] ?? fullName(view) },
  { name: fullName, isSpaced: true, isBare: true },
]

/**
 * Draws the tabs of the views, with the open one marked. To their right are the open pages, the filter and the sorted
 * column.
 */
export function tabsLine(state: State): Line {
  const { columns } = state.size
  const { glyphs } = modelOf(state.status, state.unicode)
  const { filter, sorting } = positionOf(state)
  const trail = state.pages.map(({ name }) => ` ${glyphs.arrow} ${printable(name, state.unicode)}`).join("")
  const right: Line = [
    ...clickable([span(trail, { bold: true })], { key: "esc" }),
    span(filter === "" ? "" : ` /${printable(filter, state.unicode)}`, { fg: "warn", bold: true }),
    ...(sorting
      ? [span(` ${(state.unicode ? "↑↓" : "^v")[Number(sorting.isDescending)]}${sorting.column}`, { fg: "title" })]
      : []),
  ]
  const candidates = forms.map((form) => tabs(state, form))
  const left = candidates.find((line) => lineWidth(line) + lineWidth(right) <= columns) ?? candidates.at(-1) ?? []
  return [...left, ...sized(right, Math.max(0, columns - lineWidth(left)), glyphs.ellipsis)]
}

function tabs(state: State, { name, isSpaced, isBare }: Form): Line {
  let followsOpen = false
  return views.flatMap((view): Line => {
    const key = keyOf(view)
    const isOpen = view === state.view
    // A real cluster has no clock to control.
    if (view === "time" && !isOpen && state.status.simulation === undefined) return []
    if (view === "stacks" && !isOpen && state.status.releases === undefined) return []
    const label = isBare && !isOpen ? key : `${key} ${name(view, isOpen)}`
    // Without spacing, the brackets take the place of the spaces around the open tab.
    const before = isSpaced || !followsOpen ? " " : ""
    const after = isSpaced ? " " : ""
    const text = isOpen ? `[${label}]` : before + label + after
    followsOpen = isOpen
    const style: Style = isOpen ? { fg: "ink", bg: "title" } : { fg: "faint" }
    return clickable([span(text, style)], { key })
  })
}
