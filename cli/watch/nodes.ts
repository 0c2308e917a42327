import type { Cell, Waiting } from "./cells.ts"
import type { ClusterView } from "./cluster-view.ts"
import type { Glyphs } from "./glyphs.ts"
import { type NodeRow, nodeGlyph } from "./node-rows.ts"
import { chooseRows, titleStyle, withMore } from "./table.ts"
import { taskCells } from "./task-cells.ts"
import { beside, blank, clip, type Line, lineWidth, type Picture, type Style, sized, span } from "./text.ts"
import { widthOf } from "./width.ts"

/** The layout of the nodes: the number of blocks side by side, and the widths of the columns before the tasks. */
interface Grid {
  readonly blocks: number
  readonly blockWidth: number
  readonly name: number
  readonly role: number
  readonly status: number
  readonly tasks: number
}

const narrowestBlock = 56
const linesPerNode_max = 4
/** With this many nodes, the height is estimated at one line for each. No screen has that many lines anyway. */
const manyNodes = 200
const faint: Style = { fg: "faint" }

/** Nodes with their tasks, then pending tasks. A node's tasks use several lines if there is room. */
export function nodesSection(cluster: ClusterView, width: number, height: number, glyphs: Glyphs): Picture {
  if (height < 2) return []
  const waiting = waitingLines(cluster.waiting, width, Math.max(1, Math.min(5, Math.floor(height / 4))), glyphs)
  const room = Math.max(1, height - 1 - waiting.length)
  const grid = gridOf(cluster.nodes, width, room)
  const rows = room * grid.blocks
  const shown = chooseRows(
    cluster.nodes,
    rows,
    ({ state, availability }) => state !== "ready" || availability !== "active",
  )
  const lines =
    grid.blocks === 1
      ? stack(shown, grid, room, glyphs)
      : shown.map((node) => nodeLines(node, grid, 1, glyphs)[0] ?? blank)
  const more = shown.length < cluster.nodes.length ? hiddenNodes(cluster.nodes, new Set(shown), glyphs) : []
  return [withMore(heading(grid), more, width), ...inBlocks(lines, grid), ...waiting]
    .slice(0, height)
    .map((line) => clip(line, width, glyphs.ellipsis))
}

/** The height that the section of nodes would use if it had enough room. */
export function nodesHeight(cluster: ClusterView, width: number, glyphs: Glyphs): number {
  if (cluster.nodes.length >= manyNodes) return 1 + cluster.nodes.length + Math.min(5, cluster.waiting.length)
  const grid = gridOf(cluster.nodes, width, cluster.nodes.length)
  const lines = cluster.nodes.reduce((sum, { tasks }) => sum + linesOf(tasks.cells(), grid, glyphs), 0)
  return 1 + lines + Math.min(5, cluster.waiting.length)
}

const linesOf = (cells: ReadonlyArray<Cell>, grid: Grid, glyphs: Glyphs): number =>
  taskCells(cells, grid.tasks, linesPerNode_max, glyphs).length

function gridOf(nodes: ReadonlyArray<NodeRow>, width: number, room: number): Grid {
  const blocks = Math.max(1, Math.min(Math.floor(width / narrowestBlock), Math.ceil(nodes.length / Math.max(1, room))))
  const blockWidth = Math.floor(width / blocks)
  const widest = (text: (node: NodeRow) => string) =>
    nodes.reduce((most, node) => Math.max(most, widthOf(text(node))), 0)
  const name = Math.min(24, Math.max(7, 2 + widest((node) => node.name)), Math.max(4, Math.floor(blockWidth / 3)))
  const role = blockWidth >= 50 ? 7 : 0
  const status =
    blockWidth >= 30
      ? Math.max(
          blockWidth >= 100 ? 11 : 5,
          widest((node) => node.condition),
        )
      : 0
  return { blocks, blockWidth, name, role, status, tasks: Math.max(0, blockWidth - name - role - status - 7) }
}

function heading({ name, role, status }: Grid): Line {
  return [
    span(" "),
    ...sized([span("NODES", titleStyle)], name),
    ...sized([span(role > 0 ? "  ROLE" : "", faint)], role + 2),
    ...sized([span(status > 0 ? "  STATE" : "", faint)], status + 2),
    span("  TASKS", faint),
  ]
}

/** Draws nodes one below the other. Spare lines go, in order, to the nodes whose tasks do not fit into one line. */
function stack(nodes: ReadonlyArray<NodeRow>, grid: Grid, room: number, glyphs: Glyphs): Line[] {
  let spare = Math.max(0, room - nodes.length)
  return nodes.flatMap((node) => {
    const height = Math.min(linesOf(node.tasks.cells(), grid, glyphs), 1 + spare)
    spare -= Math.max(0, height - 1)
    return nodeLines(node, grid, height, glyphs)
  })
}

function nodeLines(node: NodeRow, grid: Grid, height: number, glyphs: Glyphs): ReadonlyArray<Line> {
  const style: Style = { fg: node.level }
  const label: Line = [
    span(" "),
    ...sized([span(`${nodeGlyph(node, glyphs)} `, style), span(node.name)], grid.name, glyphs.ellipsis),
    span("  "),
    ...sized([span(node.leader ? "leader" : node.role, node.leader ? { fg: "good" } : faint)], grid.role),
    span("  "),
    ...sized([span(node.condition, node.level === "good" ? faint : style)], grid.status, glyphs.ellipsis),
    span("  "),
  ]
  const [first = blank, ...more] = taskCells(node.tasks.cells(), grid.tasks, height, glyphs)
  return [[...label, ...first], ...more.map((line) => [span(" ".repeat(lineWidth(label))), ...line])]
}

function hiddenNodes(all: ReadonlyArray<NodeRow>, shown: ReadonlySet<NodeRow>, glyphs: Glyphs): Line {
  const nodes = all.filter((node) => !shown.has(node))
  const tasks = nodes.reduce((sum, { tasks }) => sum + tasks.count, 0)
  const away = nodes.filter(({ state }) => state !== "ready").length
  return [
    span(` ${glyphs.ellipsis} ${nodes.length} more nodes with ${tasks} tasks`, { fg: "warn" }),
    span(away > 0 ? `, ${away} not ready ` : " ", { fg: nodes.some(({ level }) => level === "bad") ? "bad" : "warn" }),
  ]
}

/** Fills blocks downwards, one after the other. */
function inBlocks(lines: ReadonlyArray<Line>, { blocks, blockWidth }: Grid): Picture {
  if (blocks === 1) return lines
  const height = Math.ceil(lines.length / blocks)
  let picture: Picture = lines.slice(0, height).map((line) => clip(line, blockWidth))
  for (let block = 1; block < blocks; block++) {
    const part = lines.slice(block * height, (block + 1) * height).map((line) => clip(line, blockWidth))
    picture = beside(picture, block * blockWidth, blank, part)
  }
  return picture
}

function waitingLines(groups: ReadonlyArray<Waiting>, width: number, height: number, glyphs: Glyphs): Picture {
  const shown = groups.length <= height ? groups : groups.slice(0, Math.max(0, height - 1))
  const lines = shown.map(({ service, slots, count, colour, glyph, reason }): Line => {
    const few = slots.length === count && count > 0 && count <= 4
    const label = few ? `${service}.${slots.join(`,`)}` : count === 1 ? service : `${service} ${glyphs.times}${count}`
    return [span(` ${glyph} `, { fg: "warn" }), span(label, { fg: colour }), span("  "), span(reason, { fg: "warn" })]
  })
  const hidden = groups.slice(shown.length).reduce((sum, { count }) => sum + count, 0)
  if (hidden > 0) lines.push([span(` ${glyphs.ellipsis} ${hidden} more tasks without a node`, { fg: "warn" })])
  return lines.map((line) => clip(line, width, glyphs.ellipsis))
}
