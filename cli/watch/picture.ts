import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { type ClusterView, clusterViewOf } from "./cluster-view.ts"
import { asciiGlyphs, type Glyphs, unicodeGlyphs } from "./glyphs.ts"
import { nodesHeight, nodesSection } from "./nodes.ts"
import { problemsHeading, problemsHeight, problemsList } from "./problems.ts"
import { eventsSection, managersSection, servicesSection } from "./sections.ts"
import { beside, blank, clip, type Picture, span } from "./text.ts"
import { titleLine } from "./title.ts"
import { printable, widthOf } from "./width.ts"

export interface Size {
  readonly columns: number
  readonly rows: number
}

/**
 * Options of the overview. `hint` is shown at the bottom; `notice` replaces it when there is a problem ("no answer
 * since ...").
 */
export interface PictureOptions {
  readonly unicode: boolean
  readonly hint?: ReadonlyArray<string>
  readonly notice?: string
  readonly events_max?: number
}

/** The screen width from which events have a column of their own at the right. */
const wideFrom = 150
const eventsWidth_max = 90

/** Draws the cluster's overview: at most rows - 1 lines, none wider than its columns. Pure. */
export function picture(status: ClusterStatus, { columns, rows }: Size, options: PictureOptions): Picture {
  const glyphs = options.unicode ? unicodeGlyphs : asciiGlyphs
  const cluster = clusterViewOf(status, glyphs)
  const height = Math.max(0, rows - 1)
  const foot = footLines(options, columns, height, glyphs)
  const body = height - foot.length - 1
  const lines =
    columns >= wideFrom
      ? wide(cluster, columns, body, options, glyphs)
      : narrow(cluster, columns, body, options, glyphs)
  const space = foot.length > 0 && lines.length < body && lines[0]?.length === 0 ? [blank] : []
  return [titleLine(cluster, columns, glyphs), ...lines, ...space, ...foot]
    .slice(0, height)
    .map((line) => clip(line, Math.max(0, columns), glyphs.ellipsis))
}

function footLines({ hint = [], notice }: PictureOptions, columns: number, height: number, glyphs: Glyphs): Picture {
  const room = height >= 20 ? 3 : height >= 8 ? 1 : 0
  const lines = hintLines(hint, columns, glyphs).slice(0, room)
  if (notice === undefined) return lines
  return [[span(` ${printable(notice, glyphs.unicode)}`, { fg: "bad", bold: true })], ...lines.slice(1)]
}

/** Packs hints into lines. */
function hintLines(hint: ReadonlyArray<string>, columns: number, glyphs: Glyphs): Picture {
  const separator = `  ${glyphs.dot}  `
  const lines: string[] = []
  for (const text of hint.map((line) => printable(line, glyphs.unicode))) {
    const last = lines.at(-1)
    const both = last === undefined ? text : last + separator + text
    if (last !== undefined && widthOf(both) + 1 <= columns) lines[lines.length - 1] = both
    else lines.push(text)
  }
  return lines.map((text) => [span(` ${text}`, { fg: "faint" })])
}

/** Draws all sections in one column. The events get the rows that the others leave. */
function narrow(cluster: ClusterView, width: number, height: number, options: PictureOptions, glyphs: Glyphs): Picture {
  const events = 1 + Math.min(cluster.events.length, options.events_max ?? cluster.events.length)
  const fewEvents = Math.min(events, 3)
  const parts = mainParts(cluster, width, glyphs)
  const demands = [...parts.map(({ preferred }) => preferred), { min: fewEvents, preferred: fewEvents }]
  const comfortable = demands.reduce((sum, { preferred }) => sum + preferred, 0) + demands.length <= height
  const gaps = comfortable ? demands.length : 0
  const shares = shareRows(height - gaps, demands)
  const used = shares.reduce((sum, share) => sum + share, 0) + gaps
  const eventRows = Math.min(events, (shares.at(-1) ?? 0) + Math.max(0, height - used))
  const sections = [
    ...parts.map(({ draw }, i) => draw(shares[i] ?? 0)),
    eventsSection(cluster, width, eventRows, glyphs),
  ]
  return joined(sections, comfortable)
}

/** Draws the problems, managers, nodes and services at the left, and the events in a column at the right. */
function wide(cluster: ClusterView, width: number, height: number, options: PictureOptions, glyphs: Glyphs): Picture {
  const rightWidth = Math.min(eventsWidth_max, Math.floor(width * 0.36))
  const leftWidth = width - rightWidth - 2
  const parts = mainParts(cluster, leftWidth, glyphs)
  const demands = parts.map(({ preferred }) => preferred)
  const comfortable = demands.reduce((sum, { preferred }) => sum + preferred, 0) + demands.length + 1 <= height
  const shares = shareRows(height - (comfortable ? demands.length : 0), demands)
  const left = joined(
    parts.map(({ draw }, i) => draw(shares[i] ?? 0)),
    comfortable,
  )
  const eventRows = Math.min(height, 1 + (options.events_max ?? height))
  const events = eventsSection(cluster, rightWidth, eventRows - (comfortable ? 1 : 0), glyphs)
  const right = comfortable && events.length > 0 ? [blank, ...events] : events
  const bar = span(glyphs.bar, { fg: "rule" })
  const top = comfortable ? [blank] : []
  const below = Array.from({ length: Math.max(left.length, right.length) - top.length }, () => [bar])
  return beside(beside(left, leftWidth, blank, [...top, ...below]), leftWidth + 1, blank, right)
}

interface Part {
  readonly preferred: { readonly min: number; readonly preferred: number }
  draw(height: number): Picture
}

function mainParts(cluster: ClusterView, width: number, glyphs: Glyphs): ReadonlyArray<Part> {
  const part = (least: number, preferred: number, draw: (height: number) => Picture): Part => ({
    preferred: { min: Math.min(least, preferred), preferred },
    draw,
  })
  const some = (n: number): number => (n === 0 ? 0 : 1 + n)
  const { problems } = cluster
  const ofProblems = part(6, some(problemsHeight(problems, width, glyphs)), (height) =>
    height < 2 ? [] : [problemsHeading(problems), ...problemsList(problems, -1, width, height - 1, glyphs)],
  )
  return [
    ...(problems.length > 0 ? [ofProblems] : []),
    part(4, some(cluster.managers.length), (height) => managersSection(cluster, width, height, glyphs)),
    part(6, nodesHeight(cluster, width, glyphs), (height) => nodesSection(cluster, width, height, glyphs)),
    part(4, some(cluster.services.length), (height) => servicesSection(cluster, width, height, glyphs)),
  ]
}

function joined(sections: ReadonlyArray<Picture>, spaced: boolean): Picture {
  return sections.filter(({ length }) => length > 0).flatMap((lines) => (spaced ? [blank, ...lines] : lines))
}

/** Minimum and preferred height of a part of the screen. */
export interface RowDemand {
  readonly min: number
  readonly preferred: number
}

/**
 * Distributes rows: first the minimum of each part in order, then one by one up to the preferred height. Parts that
 * would get less than two rows (a heading and a line) get none.
 */
export function shareRows(total: number, demands: ReadonlyArray<RowDemand>): ReadonlyArray<number> {
  let left = Math.max(0, total)
  const shares = demands.map(({ min, preferred }) => {
    const share = Math.min(min, preferred, left)
    const given = share < 2 ? 0 : share
    left -= given
    return given
  })
  for (let grew = true; grew && left > 0; ) {
    grew = false
    for (const [i, { preferred }] of demands.entries()) {
      const share = shares[i] ?? 0
      if (share === 0 || share >= preferred || left === 0) continue
      shares[i] = share + 1
      left--
      grew = true
    }
  }
  return shares
}
