import type { Glyphs } from "./glyphs.ts"
import {
  clickable,
  clip,
  clipName,
  type Line,
  lineWidth,
  type Picture,
  type Style,
  sized,
  span,
  type Target,
} from "./text.ts"
import { widthOf } from "./width.ts"

/**
 * A table column. In narrow tables, columns with the highest `rank` are dropped first; 0 is never dropped. The last
 * column can shrink to `least`.
 */
export interface Column<Row> {
  readonly title: string
  readonly rank: number
  readonly align?: "left" | "right"
  readonly minWidth?: number
  readonly maxWidth?: number
  readonly least?: number
  /**
   * Whether the column's cells end in a name. The column exceeds `maxWidth` where there is room, and otherwise the name
   * keeps its end.
   */
  readonly isName?: boolean
  /** The column is left out while all its cells are empty. */
  readonly optional?: boolean
  /** Whether this column, which must be the last, takes all the remaining width. `cell` is given that width. */
  readonly fills?: boolean
  cell(row: Row, width?: number): Line
}

interface Measured<Row> extends Column<Row> {
  readonly width: number
  /** The width of the column's longest cell. */
  readonly widest: number
}

const gap = 2
const indent = span(" ")

/**
 * A table of at most `height` lines including its heading. The first column's title is the section's name. If there are
 * too many rows, those that need attention are kept and the heading shows the number of hidden ones.
 */
export function table<Row>(
  width: number,
  height: number,
  glyphs: Glyphs,
  columns: ReadonlyArray<Column<Row>>,
  rows: ReadonlyArray<Row>,
  needsAttention: (row: Row) => boolean,
): Picture {
  if (height < 1) return []
  const shown = chooseRows(rows, height - 1, needsAttention)
  const hidden = rows.length - shown.length
  const more = hidden > 0 ? [span(`${glyphs.ellipsis} ${hidden} more `, { fg: "warn" })] : []
  return drawn(width, glyphs, columns, shown, more, (lineOfRow) => shown.map(lineOfRow))
}

/** The selected row of a list. */
export interface Selection {
  /** The index of the selected row, or -1 if it is not in this table. */
  readonly index: number
  /** The row to keep at the top, if possible: after a click, the list must not move under the pointer. */
  readonly first?: number | undefined
  /** The number of items that come before this table's rows, where several tables share one selection. */
  readonly offset?: number
}

/** A scrollable table with a selected row. The heading shows the position. */
export function listing<Row>(
  width: number,
  height: number,
  glyphs: Glyphs,
  columns: ReadonlyArray<Column<Row>>,
  rows: ReadonlyArray<Row>,
  selection: Selection,
): Picture {
  if (height < 1) return []
  const { index, offset = 0 } = selection
  const first = windowStart(rows.length, height - 1, selection)
  const shown = rows.slice(first, first + height - 1)
  return drawn(width, glyphs, columns, shown, position(rows.length, shown.length, index), (lineOfRow) =>
    shown.map((row, i) => listRow(lineOfRow(row), first + i === index, { row: offset + first + i, first }, glyphs)),
  )
}

/** A row that can be clicked, and is marked if it is selected. */
export const listRow = (line: Line, isSelected: boolean, target: Target, glyphs: Glyphs): Line =>
  clickable(isSelected ? marked(line, glyphs) : line, target)

/** A row's group. Its heading is shown above the group's first row. */
interface GroupOf {
  readonly key: string
  readonly heading: Line
}

/** A scrollable table with grouped rows. The heading of the topmost visible group is always shown. */
export function groupedListing<Row>(
  width: number,
  height: number,
  glyphs: Glyphs,
  columns: ReadonlyArray<Column<Row>>,
  rows: ReadonlyArray<Row>,
  selection: Selection,
  groupOf: (row: Row) => GroupOf | undefined,
): Picture {
  if (height < 1) return []
  const chosen = selection.index
  const entries = entriesOf(rows, groupOf)
  const at = entries.findIndex(({ index, heading }) => heading === undefined && index === chosen)
  const first = windowStart(entries.length, height - 1, { ...selection, index: at })
  const window = entries.slice(first, first + height - 1)
  const shown = withTopHeading(window, rows, at - first, groupOf)
  const shownRows = shown.flatMap(({ index, heading }) => (heading === undefined ? rows.slice(index, index + 1) : []))
  return drawn(width, glyphs, columns, shownRows, position(rows.length, shownRows.length, chosen), (lineOfRow) =>
    shown.map(({ index, heading }): Line => {
      const row = rows[index]
      if (heading !== undefined || row === undefined) return [indent, ...(heading ?? [])]
      return listRow(lineOfRow(row), index === chosen, { row: index, first }, glyphs)
    }),
  )
}

/** The scroll position; empty if all rows are shown. */
function position(count: number, shown: number, chosen: number): Line {
  if (count <= shown) return []
  return [span(chosen < 0 ? ` ${count - shown} more ` : ` ${chosen + 1}/${count} `, { fg: "faint" })]
}

/** Draws the column titles above a body's lines. The shown rows decide which columns there are, and how wide. */
function drawn<Row>(
  width: number,
  glyphs: Glyphs,
  columns: ReadonlyArray<Column<Row>>,
  shown: ReadonlyArray<Row>,
  more: Line,
  body: (lineOfRow: (row: Row) => Line) => Picture,
): Picture {
  const kept = choose(
    width - 1,
    columns.filter((column) => saysSomething(column, shown)).map((column) => measure(column, shown)),
  )
  const titles = lineOf(kept, glyphs, (column, first) => [span(column.title, first ? titleStyle : { fg: "faint" })])
  const lines = body((row) => lineOf(kept, glyphs, (column) => column.cell(row, column.width)))
  return [withMore(titles, more, width), ...lines].map((line) => clip(line, width, glyphs.ellipsis))
}

/** A heading, or the row at `index`. */
interface Entry {
  readonly index: number
  readonly heading: Line | undefined
}

function entriesOf<Row>(rows: ReadonlyArray<Row>, groupOf: (row: Row) => GroupOf | undefined): ReadonlyArray<Entry> {
  let last: string | undefined
  return rows.flatMap((row, index): ReadonlyArray<Entry> => {
    const group = groupOf(row)
    const own = { index, heading: undefined }
    if (group === undefined || group.key === last) return [own]
    last = group.key
    return [{ index, heading: group.heading }, own]
  })
}

/**
 * If the window begins in the middle of a group, replaces its first row by the group's heading, unless that row is
 * selected.
 */
function withTopHeading<Row>(
  window: ReadonlyArray<Entry>,
  rows: ReadonlyArray<Row>,
  chosen: number,
  groupOf: (row: Row) => GroupOf | undefined,
): ReadonlyArray<Entry> {
  const [top, ...rest] = window
  const row = top && rows[top.index]
  if (top === undefined || row === undefined || top.heading !== undefined || chosen === 0) return window
  const group = groupOf(row)
  return group === undefined ? window : [{ index: top.index, heading: group.heading }, ...rest]
}

/** Start of the visible window over `count` rows, centred on the selected row where possible. */
export function windowStart(count: number, height: number, { index, first }: Selection): number {
  const stays = first !== undefined && index >= first && index < first + height
  return Math.max(0, Math.min(stays ? first : index - Math.floor(height / 2), count - height))
}

/** Highlights the selected row. */
const marked = ([, ...rest]: Line, glyphs: Glyphs): Line => [
  span(glyphs.chosen, { fg: "title", bold: true }),
  ...rest.map((part) => ({ ...part, bold: true })),
]

export const titleStyle: Style = { fg: "title", bold: true }

/** Selects some rows in their order, preferring those that need attention. */
export function chooseRows<Row>(
  rows: ReadonlyArray<Row>,
  count: number,
  needsAttention: (row: Row) => boolean,
): ReadonlyArray<Row> {
  if (rows.length <= count) return rows
  const places = rows.map((row, i) => ({ i, weight: needsAttention(row) ? 0 : 1 }))
  const kept = places.toSorted((a, b) => a.weight - b.weight || a.i - b.i).slice(0, Math.max(0, count))
  const chosen = new Set(kept.map(({ i }) => i))
  return rows.filter((_, i) => chosen.has(i))
}

/** Adds the number of hidden rows to a heading. */
export function withMore(heading: Line, more: Line, width: number): Line {
  if (more.length === 0) return heading
  return [...sized(heading, Math.max(0, width - lineWidth(more))), ...more]
}

function lineOf<Row>(
  columns: ReadonlyArray<Measured<Row>>,
  glyphs: Glyphs,
  cell: (column: Measured<Row>, first: boolean) => Line,
): Line {
  return columns.flatMap((column, i) => {
    const whole = cell(column, i === 0)
    const content = column.isName ? clipName(whole, column.width, glyphs.ellipsis) : whole
    return [i === 0 ? indent : span(" ".repeat(gap)), ...sized(content, column.width, glyphs.ellipsis, column.align)]
  })
}

const saysSomething = <Row>(column: Column<Row>, rows: ReadonlyArray<Row>): boolean =>
  column.optional !== true || rows.some((row) => lineWidth(column.cell(row)) > 0)

function measure<Row>(column: Column<Row>, rows: ReadonlyArray<Row>): Measured<Row> {
  if (column.fills) return { ...column, width: Number.MAX_SAFE_INTEGER, widest: 0 }
  const widest = rows.reduce((most, row) => Math.max(most, lineWidth(column.cell(row))), widthOf(column.title))
  return {
    ...column,
    widest,
    width: Math.min(Math.max(widest, column.minWidth ?? 0), column.maxWidth ?? Number.MAX_SAFE_INTEGER),
  }
}

/** Leaves columns out until the rest fits. Those of rank 0 always stay, and the last one is then narrowed. */
function choose<Row>(width: number, columns: ReadonlyArray<Measured<Row>>): ReadonlyArray<Measured<Row>> {
  const kept = [...columns]
  for (;;) {
    const last = kept.at(-1)
    if (last === undefined) return kept
    const others = kept.slice(0, -1).reduce((sum, column) => sum + column.width + gap, 0)
    const room = width - others
    const spare = room - Math.min(last.width, last.least ?? last.width)
    if (spare >= 0) return withWiderNames(kept, spare, room)
    const highest = Math.max(...kept.map(({ rank }) => rank))
    if (highest === 0) return [...kept.slice(0, -1), { ...last, width: Math.max(0, Math.min(last.width, room)) }]
    kept.splice(
      kept.findLastIndex(({ rank }) => rank === highest),
      1,
    )
  }
}

/**
 * Gives the spare cells to the name columns first, from left to right. `room` is the last column's width before that.
 */
function withWiderNames<Row>(
  columns: ReadonlyArray<Measured<Row>>,
  spare: number,
  room: number,
): ReadonlyArray<Measured<Row>> {
  let given = 0
  return columns.map((column, i) => {
    const wanted = column.isName ? Math.max(column.width, column.widest) : column.width
    if (i === columns.length - 1) return { ...column, width: Math.min(wanted, room - given) }
    const extra = Math.min(wanted - column.width, spare - given)
    given += extra
    return { ...column, width: column.width + extra }
  })
}
