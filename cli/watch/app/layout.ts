import type { Glyphs } from "../glyphs.ts"
import { clip, type Line, lineWidth, type Picture, type Style, sized, span, withHeight } from "../text.ts"
import type { State } from "./state.ts"

/**
 * The rows around the body: the title and tabs above, one line below, and a free last row, since writing into that may
 * scroll.
 */
const frameRows = 4

/** Height of the area between tabs and status line. */
export const bodyRows = ({ size }: State): number => Math.max(0, size.rows - frameRows)

export interface Box {
  readonly width: number
  readonly height: number
  readonly title: Line
  readonly edge: Style
}

/** Draws a border around lines, which have two columns and two rows less than the box. */
export function boxed(content: Picture, { width, height, title, edge }: Box, glyphs: Glyphs): Picture {
  const [topLeft, topRight, bottomLeft, bottomRight] = glyphs.corners
  const inner = Math.max(0, width - 2)
  const label = clip([span(glyphs.rule, edge), span(" "), ...title, span(" ")], inner, glyphs.ellipsis)
  const side = span(glyphs.bar, edge)
  return [
    [span(topLeft, edge), ...label, span(glyphs.rule.repeat(Math.max(0, inner - lineWidth(label))) + topRight, edge)],
    ...withHeight(content, height - 2).map((line) => [side, ...sized(line, inner, glyphs.ellipsis), side]),
    [span(bottomLeft + glyphs.rule.repeat(inner) + bottomRight, edge)],
  ]
}
