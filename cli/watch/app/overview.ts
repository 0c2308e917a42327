import type { LatestEvent } from "../latest-events.ts"
import { shareRows } from "../picture.ts"
import { problemsHeading, problemsHeight, problemsList } from "../problems.ts"
import { isUp } from "../services.ts"
import { listing, titleStyle } from "../table.ts"
import { beside, blank, type Line, type Picture, type Style, span, withHeight, wrap } from "../text.ts"
import { clock } from "../title.ts"
import { demoLines } from "./demo.ts"
import { detailLines } from "./details.ts"
import { type Item, selectionOf } from "./items.ts"
import { bodyRows, boxed } from "./layout.ts"
import { type Model, modelOf } from "./model.ts"
import { noteLines } from "./notes.ts"
import { nodeColumns, overviewServiceColumns } from "./overview-columns.ts"
import type { State } from "./state.ts"

const faint: Style = { fg: "faint" }

/** The screen size from which panels have borders, and the selected item has a panel beside the events. */
const roomy = { columns: 110, rows: 28 } as const

/** The most rows for problems, which is enough for two in full. Only a tall screen gives them more. */
const problemRows_max = 12

interface Panel {
  readonly title: string
  readonly hasSelection: boolean
  /** The panel's preferred number of lines, including its heading. */
  readonly preferred: number
  draw(width: number, height: number): Picture
}

/** The first view: problems if there are any, nodes, services, and the latest events, which take the rest. */
export function overview(state: State, items: ReadonlyArray<Item>): Picture {
  const model = modelOf(state.status, state.unicode)
  const { glyphs } = model
  const { columns } = state.size
  const guide = [...demoLines(state), ...noteLines(state)]
  const height = bodyRows(state) - guide.length
  const isRoomy = columns >= roomy.columns && height >= roomy.rows
  const border = isRoomy ? 2 : 0
  const lists = [nodesPanel(state, model, items), servicesPanel(state, model, items)]
  const demands = [...lists.map(({ preferred }) => preferred), Math.max(5, Math.floor(height / 4))].map((lines) => ({
    min: 4 + border,
    preferred: lines + border,
  }))
  // Problems take what they need, but leave the two lists a few lines each.
  const problems = problemsPanel(state, model, items, columns - border, !isRoomy)
  const room = Math.max(Math.floor(height * 0.4), Math.min(problemRows_max + border, height - 2 * (4 + border)))
  const problemRows = problems ? Math.min(problems.preferred + border, room) : 0
  const shares = shareRows(height - problemRows, problems ? demands.slice(0, 2) : demands)

  const framed = (panel: Panel, width: number, rows: number): Picture => {
    if (!isRoomy) return withHeight(panel.draw(width, rows), rows)
    const edge: Style = { fg: panel.hasSelection ? "title" : "rule" }
    const box = { width, height: rows, title: [span(panel.title, { bold: true })], edge }
    return boxed(panel.draw(width - 2, rows - 2), box, glyphs)
  }
  const above = [
    ...(problems ? framed(problems, columns, problemRows) : []),
    ...lists.flatMap((panel, i) => framed(panel, columns, shares[i] ?? 0)),
  ]
  const rest = height - above.length
  if (rest < (isRoomy ? 3 : 2)) return [...guide, ...above]

  const events = eventsPanel(model, !isRoomy)
  const selected = items[selectionOf(state, items).index]
  if (!isRoomy || selected === undefined || selected.type === "problem")
    return [...guide, ...above, ...framed(events, columns, rest)]
  const detailsWidth = Math.min(70, Math.floor(columns * 0.36))
  const eventsWidth = columns - detailsWidth
  const details = framed(detailsPanel(state, selected), detailsWidth, rest)
  return [...guide, ...above, ...beside(framed(events, eventsWidth, rest), eventsWidth, blank, details)]
}

function problemsPanel(
  state: State,
  { glyphs }: Model,
  items: ReadonlyArray<Item>,
  width: number,
  hasHeading: boolean,
): Panel | undefined {
  const problems = items.flatMap((item) => (item.type === "problem" ? [item.problem] : []))
  if (problems.length === 0) return undefined
  const { index } = selectionOf(state, items)
  const hasSelection = index < problems.length
  const heading = hasHeading ? [problemsHeading(problems)] : []
  return {
    title: `Problems: ${problems.length}`,
    hasSelection,
    preferred: heading.length + problemsHeight(problems, width, glyphs),
    draw: (_, height) => [
      ...heading,
      ...problemsList(problems, hasSelection ? index : -1, width, height - heading.length, glyphs),
    ],
  }
}

function nodesPanel(state: State, { cluster, glyphs }: Model, items: ReadonlyArray<Item>): Panel {
  const rows = items.flatMap((item) => (item.type === "node" ? [item.node] : []))
  const { index, first } = selectionOf(state, items)
  const offset = items.findIndex(({ type }) => type === "node")
  const hasSelection = items[index]?.type === "node"
  const outside: Picture =
    cluster.outside.length > 0 ? [[span(` not in the swarm: ${cluster.outside.join(" ")}`, faint)]] : []
  const ready = cluster.nodes.filter((node) => node.state === "ready").length
  return {
    title: `Nodes: ${ready} of ${cluster.nodes.length} ready`,
    hasSelection,
    preferred: 1 + Math.max(1, rows.length) + outside.length,
    draw(width, height) {
      const hint = cluster.nodes.length === 0 ? "none yet: docker swarm init creates a swarm" : "none match the filter"
      if (rows.length === 0) return [...emptyList("NODES", hint), ...outside]
      const selection = hasSelection ? { index: index - offset, first, offset } : { index: -1, offset }
      return [
        ...listing(width, height - outside.length, glyphs, nodeColumns(glyphs, width), rows, selection),
        ...outside,
      ]
    },
  }
}

function servicesPanel(state: State, { cluster, glyphs }: Model, items: ReadonlyArray<Item>): Panel {
  const rows = items.flatMap((item) => (item.type === "service" ? [item.service] : []))
  const offset = items.length - rows.length
  const { index, first } = selectionOf(state, items)
  const hasSelection = index >= offset
  const upCount = cluster.services.filter(isUp).length
  return {
    title: `Services: ${upCount} of ${cluster.services.length} up`,
    hasSelection,
    preferred: 1 + Math.max(1, rows.length),
    draw(width, height) {
      const hint =
        cluster.services.length === 0 ? "none yet: docker stack deploy -c FILE NAME" : "none match the filter"
      if (rows.length === 0)
        return emptyList("SERVICES", cluster.nodes.length > 0 && state.status.index === 0 ? "unknown" : hint)
      const selection = hasSelection ? { index: index - offset, first, offset } : { index: -1, offset }
      return listing(width, height, glyphs, overviewServiceColumns(glyphs), rows, selection)
    },
  }
}

const emptyList = (title: string, hint: string): Picture => [[span(` ${title}`, titleStyle)], [span(` ${hint}`, faint)]]

function eventsPanel({ cluster }: Model, hasHeading: boolean): Panel {
  return {
    title: "Latest events",
    hasSelection: false,
    preferred: 0,
    draw(width, height) {
      const heading: Picture = hasHeading ? [[span(" LATEST EVENTS", titleStyle)]] : []
      const lines = cluster.events.slice(0, height).flatMap((event) => eventLines(event, width))
      return [...heading, ...(lines.length > 0 ? lines : [[span(" none yet", faint)]])]
    },
  }
}

const eventLines_max = 3

/** Draws an event. A long one wraps, because its cause is at the end. */
function eventLines({ at, text, level }: LatestEvent, width: number): Picture {
  const time = ` ${clock(at)}  `
  const style: Style = level === "good" ? {} : { fg: level }
  return wrap(text, width - time.length - 1)
    .slice(0, eventLines_max)
    .map((part, i): Line => [span(i === 0 ? time : " ".repeat(time.length), faint), span(part, style)])
}

const detailsPanel = (state: State, item: Item): Panel => ({
  title: item.type === "node" ? item.node.name : item.type === "service" ? item.service.name : "",
  hasSelection: false,
  preferred: 0,
  draw: (width, height) => detailLines(state, item, width, height),
})
