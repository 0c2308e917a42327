import { labelOf, type Member, type Message, sidesOf } from "./picture.ts"

/** A row of the towers: one entry, or several that are folded into one. */
export interface Row {
  readonly first: number
  readonly last: number
}

/** At most `count` rows (4 or more, if any are to be folded) for all entries, lowest first. The first uncommitted entry is never folded. */
export function rowsOf(members: ReadonlyArray<Member>, count: number): ReadonlyArray<Row> {
  const top = Math.max(0, ...members.map(({ lastIndex }) => lastIndex))
  const newest = (length: number): ReadonlyArray<Row> =>
    Array.from({ length }, (_, i) => ({ first: top - length + 1 + i, last: top - length + 1 + i }))
  if (top <= count) return newest(top)
  const unsure = Math.min(...members.flatMap(({ log, commit }) => log.find(({ index }) => index > commit)?.index ?? []))
  if (unsure > top - count + 1) return [{ first: 1, last: top - count + 1 }, ...newest(count - 1)]
  return [
    ...(unsure > 1 ? [{ first: 1, last: unsure - 1 }] : []),
    { first: unsure, last: unsure },
    { first: unsure + 1, last: top - count + 3 },
    ...newest(count - 3),
  ]
}

/** The board's size and that of the page's letters, in pixels. */
export interface Space {
  readonly width: number
  readonly height: number
  readonly rem: number
  /** The smallest letters that can be read. */
  readonly least: number
}

/** What a board keeps room for, so that nothing jumps while a story goes on. */
export interface Needs {
  readonly rows: number
  /** Lines of words below a head. */
  readonly lines: number
  readonly hasClients?: boolean
  readonly hasTasks?: boolean
}

/** In pixels, from the board's upper left corner. */
export interface Layout {
  readonly sizes: Readonly<
    Record<"column" | "head" | "text" | "label" | "words" | "row" | "foot" | "top" | "lane" | "margin", number>
  >
  /** As many as are needed, or as can be read. */
  readonly rows: number
  readonly centres: ReadonlyMap<string, number>
  readonly gaps: ReadonlyArray<number>
  /** How high the highest arc is. */
  readonly arc: number
  readonly isNarrow: boolean
}

export function layoutOf(members: ReadonlyArray<Member>, space: Space, needs: Needs): Layout {
  const { width, height, rem, least } = space
  const sides = sidesOf(members)
  const isNarrow = width < Math.max(34 * rem, 13.5 * rem + 5.2 * least * members.length)
  const axis = isNarrow ? (needs.hasTasks ? 3.4 : 1.8) * least : 5 * rem
  const gap = isNarrow ? 1.3 * rem : 3.5 * rem
  const allGaps = gap * (sides.length - 1)
  const widthBeside = (axes: number): number => (width - axes * axis - allGaps) / members.length
  // A cluster counts no copies on the right, and takes that room where its words need it.
  const wanted = needs.hasTasks ? Math.min(widthBeside(1), 12.5 * rem) : 0
  const column = Math.min(Math.max(widthBeside(isNarrow ? 1 : 2), wanted), 16 * rem)
  const margin = Math.max(axis, (width - column * members.length - allGaps) / 2)
  const isCrowded = needs.rows > 6 || needs.hasTasks
  const text = Math.max(least, Math.min((isCrowded ? 1 : 1.25) * rem, column / 5.2, height / 19))
  const words = (needs.lines * 1.3 + 0.5) * text
  const foot = needs.hasTasks ? 3.6 * text : 0.5 * text
  const client = needs.hasClients ? (isNarrow ? 3.4 : 2.4) * rem : 0
  // Lane, head and rows share the rest as 2.2 : 1.7 : 1 each; many rows get less.
  const free = height - words - foot - client
  const row_min = (needs.hasTasks ? 1.5 : 1.3) * least
  const rows = Math.min(needs.rows, Math.max(4, Math.floor((free - 6 * least) / row_min)))
  const rowShare = Math.min(1, (needs.hasTasks ? 4 : 6.5) / rows)
  const unit = free / (3.9 + rows * rowShare)
  const row = Math.max(row_min, Math.min(unit * rowShare, 0.9 * column, 4.6 * rem))
  const head = Math.min(1.7 * unit, 0.44 * (free - rows * row), 0.8 * column, 8 * rem)
  const above = free - head - rows * row
  const lane = Math.min(above, 11 * rem)
  const centres = new Map<string, number>()
  const gaps: number[] = []
  let x = margin
  for (const side of sides) {
    if (x > margin) gaps.push(x - gap / 2)
    for (const [i, { name }] of side.entries()) centres.set(name, x + (i + 0.5) * column)
    x += side.length * column + gap
  }
  const top = client + lane + (above - lane) / 2
  const sizes = {
    column,
    head,
    text,
    label: isNarrow ? least : 1.05 * rem,
    words,
    row,
    foot,
    top,
    lane: lane + client,
    margin,
  }
  return { sizes, rows, centres, gaps, arc: lane - 1.2 * rem, isNarrow }
}

/** Of labels that would cover each other, the last. `em`: the size of their letters. */
export function uncovered(
  messages: ReadonlyArray<Message>,
  arc: (message: Message) => Arc,
  em: number,
): ReadonlyArray<Message> {
  const half = (one: Message): number =>
    (one.entries?.length ? 0.9 * Math.min(4, one.entries.length) : 0.3 * labelOf(one).length + 0.7) * em
  const covers = (a: Message, b: Message): boolean =>
    Math.abs(arc(a).x - arc(b).x) < half(a) + half(b) && Math.abs(arc(a).y - arc(b).y) < 1.45 * em
  return messages.filter((one, i) => !messages.slice(i + 1).some((later) => covers(one, later)))
}

export interface Arc {
  /** As SVG has it. */
  readonly path: string
  /** Where its label rests. */
  readonly x: number
  readonly y: number
}

/** The way of a message. Longer ways are higher than the shorter ones `among` it, so that labels keep apart. */
export function arcOf(message: Message, among: ReadonlyArray<Message>, { sizes, centres, gaps, arc }: Layout): Arc {
  const centre = (name: string): number => centres.get(name) ?? 0
  const order = [...centres.keys()]
  const spanOf = ({ from, to, isLost }: Message): number =>
    isLost ? order.length : Math.abs(order.indexOf(from) - order.indexOf(to))
  const spans = [...new Set([message, ...among].map(spanOf))].sort((a, b) => a - b)
  const level = (spans.indexOf(spanOf(message)) + 1.3) / (Math.max(2, spans.length) + 0.3)
  const [from, to] = [centre(message.from), centre(message.to)]
  const shift = Math.sign(to - from) * sizes.head * (0.3 - 0.24 * level)
  const [start, end, base] = [from + shift, to - shift, sizes.top - 2]
  if (message.isLost) {
    const x = gaps.find((gap) => (gap - from) * (gap - to) < 0) ?? (from + to) / 2
    const y = base - arc
    return { path: `M${start} ${base}Q${start} ${y} ${x} ${y}`, x, y }
  }
  const pull = base - (arc * level) / 0.75
  // In a wide or flat fan the tops of the arcs are too close together: labels move towards its open end.
  const uses = (name: string): number => among.filter((one) => one.from === name || one.to === name).length
  const t =
    0.5 +
    (spans.length > 3 || arc < 1.5 * sizes.text * spans.length
      ? 0.2 * Math.sign(uses(message.from) - uses(message.to))
      : 0)
  return {
    path: `M${start} ${base}C${start} ${pull} ${end} ${pull} ${end} ${base}`,
    x: start + (end - start) * t * t * (3 - 2 * t),
    y: base + (pull - base) * 3 * t * (1 - t),
  }
}
