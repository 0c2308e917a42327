import { counted, joined } from "../../core/counted.ts"
import { shownLine } from "../../core/shown-text.ts"
import { asText, type Item, itemLines, type ReportDocument } from "./document.ts"

/** The height of a summary. A terminal of 24 rows also shows the command and the next prompt. */
const rows_max = 22

export interface Screen {
  readonly columns: number
  /** The command that prints the whole report. */
  readonly command: string
  /** Words for what `command` shows. Default: the findings that are left out, the fixes, and what was not tested. */
  readonly rest?: string
}

const rowsOf = (text: string, columns: number): number =>
  text
    .trimEnd()
    .split("\n")
    .reduce((rows, line) => rows + Math.max(1, Math.ceil(line.length / columns)), 0)

export const fitsScreen = (text: string, columns: number): boolean => rowsOf(text, columns) <= rows_max

/** A report on one screen: all of it if that fits, or else its worst findings. No line is cut. */
export function asSummary(document: ReportDocument, took: string, { columns, command, rest }: Screen): string {
  const { name, headline, items } = document
  const fits = (text: string): boolean => fitsScreen(text, columns)
  const whole = asText(document, took)
  if (fits(whole)) return whole

  const summaryOf = (shown: ReadonlyArray<Item>, details_max: number): string => {
    const found = shown.flatMap((item) => itemLines({ ...item, details: item.details.slice(0, details_max) }, name))
    const left = items.filter((item) => !shown.includes(item))
    const blocks = [[`${headline} (${took})`], found, [`To see ${rest ?? describeRest(left)}:`, `  ${command}`]]
    return `${blocks
      .filter((lines) => lines.length > 0)
      .map((lines) => lines.map(shownLine).join("\n"))
      .join("\n\n")}\n`
  }

  // Notes are dropped first, then the last details, and then the mildest problems.
  const problems = items.filter(({ verdict }) => verdict === "problem")
  const worst = (problems.length > 0 ? problems : items).slice(0, rows_max)
  const shorter = Array.from({ length: rows_max }, (_, dropped) => summaryOf(worst, rows_max - dropped))
  const fewer = worst.map((_, dropped) => summaryOf(worst.slice(0, worst.length - dropped), 0))
  return [summaryOf(items, rows_max), ...shorter, ...fewer].find(fits) ?? summaryOf([], 0)
}

function describeRest(left: ReadonlyArray<Item>): string {
  const hasProblems = left.some(({ verdict }) => verdict === "problem")
  const findings = hasProblems ? "the other problems" : counted(left.length, "more note")
  return joined([...(left.length > 0 ? [findings] : []), "any fixes", "what was not tested"], "and")
}
