import type { Glyphs } from "../glyphs.ts"
import { type NodeRow, nodeGlyph, type Use } from "../node-rows.ts"
import { progressStyle, reasonCell } from "../sections.ts"
import type { ServiceRow } from "../services.ts"
import type { Column } from "../table.ts"
import { taskCells } from "../task-cells.ts"
import { type Line, type Style, span } from "../text.ts"

const faint: Style = { fg: "faint" }

/** The screen width from which CPU and memory have a bar beside their number. */
const gaugesFrom = 108
const gauge_cells = 8

export function nodeColumns(glyphs: Glyphs, width: number): ReadonlyArray<Column<NodeRow>> {
  const useCell = (use: Use | undefined, textWidth: number): Line => {
    if (use === undefined) return [span("unknown", faint)]
    const style: Style = use.share >= 0.75 ? { fg: "warn", bold: use.share >= 0.9 } : {}
    // The number has a fixed width, so that the columns do not move when it changes.
    const text = span(use.text.padStart(textWidth), style)
    if (width < gaugesFrom) return [text]
    const [full, empty] = glyphs.gauge
    const cells = Math.round(use.share * gauge_cells)
    return [
      span(full.repeat(cells), { fg: "good", ...style }),
      span(`${empty.repeat(gauge_cells - cells)} `, { fg: "rule" }),
      text,
    ]
  }
  return [
    {
      title: "NODES",
      rank: 0,
      maxWidth: Math.max(16, Math.floor(width / 4)),
      isName: true,
      cell: (node) => [span(`${nodeGlyph(node, glyphs)} `, { fg: node.level }), span(node.name)],
    },
    {
      title: "ROLE",
      rank: 2,
      minWidth: 8,
      cell: ({ leader, role }) => [
        leader ? span(`leader ${glyphs.manager.leader}`, { fg: "good", bold: true }) : span(role, faint),
      ],
    },
    {
      title: "STATE",
      rank: 1,
      minWidth: 7,
      cell: ({ condition, level }) => [span(condition, level === "good" ? faint : { fg: level, bold: true })],
    },
    { title: "CPU", rank: 4, cell: ({ cpu }) => useCell(cpu, 4) },
    { title: "MEMORY", rank: 4, cell: ({ memory }) => useCell(memory, 7) },
    {
      title: "TASKS",
      rank: 3,
      fills: true,
      least: 12,
      cell: ({ tasks }, room = 0) => taskCells(tasks.cells(), room, 1, glyphs)[0] ?? [],
    },
  ]
}

export const overviewServiceColumns = (glyphs: Glyphs): ReadonlyArray<Column<ServiceRow>> => [
  {
    title: "SERVICES",
    rank: 0,
    maxWidth: 32,
    isName: true,
    cell: ({ name, colour }) => [span(`${glyphs.square} `, { fg: colour }), span(name)],
  },
  {
    title: "REPLICAS",
    rank: 0,
    align: "right",
    cell: (row) => [span(`${row.done}/${row.desired}`, progressStyle(row))],
  },
  {
    title: "STATE",
    rank: 0,
    minWidth: 8,
    cell: ({ condition: { state, level } }) => [span(state, level === "good" ? faint : { fg: level, bold: true })],
  },
  { title: "PORTS", rank: 3, optional: true, maxWidth: 24, cell: ({ ports }) => [span(ports)] },
  { title: "IMAGE", rank: 4, least: 16, maxWidth: 50, cell: ({ image }) => [span(image, faint)] },
  { title: "REASON", rank: 0, optional: true, least: 70, cell: (row) => (row.hasProblem ? [] : reasonCell(row)) },
]
