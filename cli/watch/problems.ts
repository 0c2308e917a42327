import { evidenceOf, type Problem, quotationsOf, stepsOf } from "../../nodes/protocol/problem.ts"
import { withShortImages } from "../format/short-images.ts"
import type { Glyphs } from "./glyphs.ts"
import { listRow, titleStyle, windowStart } from "./table.ts"
import { clickable, clip, type Line, type Picture, type Style, span, wrap } from "./text.ts"
import { printable } from "./width.ts"

/** The most lines that each part of a problem gets. A command is shown whole or not at all. */
interface Form {
  readonly cause: number
  readonly evidence: number
  /** How many quotes from logs are shown. */
  readonly quotes: number
  readonly advice: number
  readonly furtherSteps: number
  readonly hasCommand: boolean
}

const oneLine: Form = { cause: 1, evidence: 0, quotes: 0, advice: 0, furtherSteps: 0, hasCommand: false }
const brief: Form = { cause: 2, evidence: 1, quotes: 1, advice: 1, furtherSteps: 0, hasCommand: true }
const quoting: Form = { ...brief, quotes: 5 }
const full: Form = { cause: 3, evidence: 2, quotes: 5, advice: 3, furtherSteps: 2, hasCommand: true }

/** The most problems whose height is measured, which is more than any screen shows in full. */
const measured_max = 30

export const levelOf = ({ Level }: Problem): "bad" | "warn" => (Level === "failure" ? "bad" : "warn")

function linesOf(problem: Problem, form: Form, width: number, glyphs: Glyphs): Picture {
  const part = (label: Line, text: string | undefined, lines_max: number, style: Style): Picture => {
    if (text === undefined || lines_max === 0) return []
    const indent = 1 + label.reduce((sum, { text }) => sum + text.length, 0)
    const lines = wrap(printable(text, glyphs.unicode), width - indent - 1)
    // The last line takes the rest, so that it ends with an ellipsis.
    const shown =
      lines.length > lines_max ? [...lines.slice(0, lines_max - 1), lines.slice(lines_max - 1).join(" ")] : lines
    return shown.map((line, i) => {
      const margin = i === 0 ? [span(" "), ...label] : [span(" ".repeat(indent))]
      return clip([...margin, span(line, style)], width, glyphs.ellipsis)
    })
  }

  const level = levelOf(problem)
  const label = (text: string): Line => [span(`  ${text}`, { fg: "faint" })]
  const evidence = evidenceOf(problem).slice(0, Math.min(form.quotes, Math.max(1, quotationsOf(problem).length)))
  const steps = stepsOf(problem).flatMap(({ label: name, text }) => {
    if (name === "run")
      return part(label("run: "), text, form.hasCommand ? Number.POSITIVE_INFINITY : 0, { fg: "title", bold: true })
    return part(label(`${name}: `), text, name === "fix" ? form.advice : form.furtherSteps, {})
  })
  return [
    ...part([span(`${glyphs.health[level]} `, { fg: level })], withShortImages(problem.Cause), form.cause, {
      fg: level,
    }),
    ...evidence.flatMap((text) => part(label(""), text, form.evidence, {})),
    ...steps,
  ]
}

/** The list's preferred number of lines, without a heading. */
export const problemsHeight = (problems: ReadonlyArray<Problem>, width: number, glyphs: Glyphs): number =>
  problems.slice(0, measured_max).reduce((sum, problem) => sum + linesOf(problem, full, width, glyphs).length, 0)

export const problemsHeading = ({ length }: ReadonlyArray<Problem>): Line => [
  span(" PROBLEMS", titleStyle),
  span(length > 1 ? `  ${length}, root causes first` : "", { fg: "faint" }),
]

/**
 * Draws the list of problems. Each gets a line, and the rest of the room goes to the selected one, and then to the
 * worst. `selected` may be -1.
 */
export function problemsList(
  problems: ReadonlyArray<Problem>,
  selected: number,
  width: number,
  height: number,
  glyphs: Glyphs,
): Picture {
  const focus = Math.max(0, selected)
  const focused = problems[focus]
  if (focused === undefined || height < 1) return []

  const count = Math.max(1, height - linesOf(focused, brief, width, glyphs).length + 1)
  const first = windowStart(problems.length, count, { index: focus })
  const rows = problems
    .slice(first, first + count)
    .map((problem) => ({ problem, lines: linesOf(problem, oneLine, width, glyphs) }))

  let spare = height - rows.length
  const inOrder = rows.toSorted((a, b) => Number(b.problem === focused) - Number(a.problem === focused))
  for (const form of [brief, quoting, full]) {
    for (const row of inOrder) {
      const lines = linesOf(row.problem, form, width, glyphs)
      if (lines.length - row.lines.length > spare) break
      spare -= lines.length - row.lines.length
      row.lines = lines
    }
  }

  return rows.flatMap(({ lines: [head = [], ...rest] }, i) => {
    const target = { row: first + i, first }
    return [listRow(head, first + i === selected, target, glyphs), ...rest.map((line) => clickable(line, target))]
  })
}
