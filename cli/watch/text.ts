import type { Colour, Ink } from "./colours.ts"
import { takeWidth, widthOf } from "./width.ts"

/**
 * The style of a text. The screen's own colours have names. An ink is a colour chosen by a program whose log is shown.
 */
export interface Style {
  readonly fg?: Colour | Ink
  readonly bg?: Colour | Ink
  readonly bold?: boolean
}

/** Printable text in one style. */
export interface Span extends Style {
  readonly text: string
  readonly target?: Target
}

/** What a click does: it presses a key, or selects a row of a list whose topmost visible row is `first`. */
export type Target = { readonly key: string } | { readonly row: number; readonly first: number }

/** One screen line, for all renderers (terminal, plain text, SVG). */
export type Line = ReadonlyArray<Span>
export type Picture = ReadonlyArray<Line>

export const span = (text: string, style: Style = {}): Span => ({ text, ...style })
export const blank: Line = []

export const lineWidth = (line: Line): number => line.reduce((sum, { text }) => sum + widthOf(text), 0)

/** Truncates a line, marking the cut with `ellipsis` (one cell). */
export function clip(line: Line, width: number, ellipsis = ""): Line {
  if (lineWidth(line) <= width) return line
  const clipped: Span[] = []
  let left = width - widthOf(ellipsis)
  for (const part of line) {
    const text = takeWidth(part.text, left)
    left -= widthOf(text)
    if (text.length === part.text.length) {
      clipped.push(part)
      continue
    }
    if (width > 0) clipped.push({ ...part, text: text + ellipsis })
    return clipped
  }
  return clipped
}

/** Truncates the last part of a line in its middle, because similar names mostly differ at their end. */
export function clipName(line: Line, width: number, ellipsis: string): Line {
  const name = line.at(-1)
  const room = width - lineWidth(line.slice(0, -1)) - widthOf(ellipsis)
  if (name === undefined || lineWidth(line) <= width || room < 1) return line

  const head = takeWidth(name.text, Math.floor(room / 3))
  const tailRoom = room - widthOf(head)
  const tailAfter = (cells: number): string => name.text.slice(takeWidth(name.text, cells).length)
  const dropped = widthOf(name.text) - tailRoom
  // The cut may fall into a character of two cells.
  const tail = widthOf(tailAfter(dropped)) > tailRoom ? tailAfter(dropped + 1) : tailAfter(dropped)
  return [...line.slice(0, -1), { ...name, text: head + ellipsis + tail }]
}

/** Truncates or pads a line to an exact width. */
export function sized(line: Line, width: number, ellipsis = "", align: "left" | "right" = "left"): Line {
  const clipped = clip(line, width, ellipsis)
  const missing = width - lineWidth(clipped)
  if (missing <= 0) return clipped
  const space = span(" ".repeat(missing))
  return align === "left" ? [...clipped, space] : [space, ...clipped]
}

/** Places two pictures side by side. */
export function beside(left: Picture, leftWidth: number, gap: Line, right: Picture): Picture {
  const height = Math.max(left.length, right.length)
  return Array.from({ length: height }, (_, i) => [
    ...sized(left[i] ?? blank, leftWidth),
    ...gap,
    ...(right[i] ?? blank),
  ])
}

export const clickable = (line: Line, target: Target): Line => line.map((part) => ({ ...part, target }))

/** The target at a column of a line, counted from 0. */
export function targetAt(line: Line, column: number): Target | undefined {
  let end = 0
  for (const { text, target } of line) {
    end += widthOf(text)
    if (column < end) return target
  }
  return undefined
}

/** A picture of exactly this height. */
export const withHeight = (picture: Picture, height: number): Picture =>
  Array.from({ length: Math.max(0, height) }, (_, i) => picture[i] ?? blank)

/** A line without its colours, for what is out of date or in the background. */
export const dimmed = (line: Line): Line =>
  line.map((part) => ({ ...span(part.text, { fg: "faint" }), ...(part.target && { target: part.target }) }))

/** Breaks printable text into lines, at spaces where possible. Lines after the first are indented. */
export function wrap(text: string, width: number, indent = 0): ReadonlyArray<string> {
  const lines: string[] = []
  const margin = " ".repeat(indent < width / 2 ? indent : 0)
  let rest = text
  for (let prefix = ""; ; prefix = margin) {
    const head = takeWidth(rest, width - prefix.length)
    // An empty head means that not even one character fits.
    if (head.length === rest.length || head === "") return [...lines, prefix + head]
    const space = rest.lastIndexOf(" ", head.length)
    const cut = space > head.length / 2 ? space : head.length
    lines.push(prefix + rest.slice(0, cut))
    rest = rest.slice(cut).trimStart()
    if (rest === "") return lines
  }
}

export const plainText = (line: Line): string =>
  line
    .map(({ text }) => text)
    .join("")
    .trimEnd()
