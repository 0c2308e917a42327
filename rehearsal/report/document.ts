import { shownLine } from "../../core/shown-text.ts"
import type { FindingVerdict } from "../finding.ts"
import { type Severity, severities } from "../findings/rule.ts"
import type { Location } from "../stack/locate.ts"

/** A report of scenarios, of tests or of a project, as every format gets it. All texts are raw: each format escapes them. */
export interface ReportDocument {
  /** What was rehearsed, as the user named it. */
  readonly name: string
  readonly headline: string
  /** The findings or test results, worst first. */
  readonly items: ReadonlyArray<Item>
  /** The items split into one for each service, for formats that tools read. Default: the items. */
  readonly results?: ReadonlyArray<Item>
  readonly sections: ReadonlyArray<Section>
  /** The test cases for JUnit. */
  readonly cases: ReadonlyArray<Case>
  readonly table?: { readonly head: ReadonlyArray<string>; readonly rows: ReadonlyArray<ReadonlyArray<Cell>> }
}

export interface Item {
  readonly verdict: FindingVerdict | "passed"
  /** The finding's severity. A test has none, and its failure counts as the worst. */
  readonly severity?: Severity
  /** The ID of the finding's rule. A test has none. */
  readonly id?: string
  /** The name of the service or the test. Together with the ID, it identifies the item from one run to the next. */
  readonly subject: string
  readonly text: string
  readonly details: ReadonlyArray<string>
  readonly location?: Location | undefined
}

/** A paragraph of a report, with an optional block of code. `short` replaces the block's lines in plain text. */
export interface Section {
  readonly text: string
  readonly code?: {
    readonly language: "diff" | "text"
    readonly lines: ReadonlyArray<string>
    readonly short?: ReadonlyArray<string>
  }
}

export interface Case {
  readonly name: string
  readonly seconds: number
  readonly failure?: string | undefined
  /** The failure of a case that a baseline or an acceptance excuses. JUnit shows it as skipped. */
  readonly skipped?: string | undefined
}

export interface Cell {
  readonly text: string
  readonly isBad?: boolean
}

/** A rehearsal's outcome in each output format: a report document, JSON and text. */
export interface Played {
  readonly document: ReportDocument
  readonly json: unknown
  readonly text: string
}

/** Whether a report has a problem of this severity or a worse one. */
export const hasFailed = ({ items, results = items }: ReportDocument, least: Severity = "hardening"): boolean =>
  results.some(
    ({ verdict, severity = "cannot-work" }) =>
      verdict === "problem" && severities.indexOf(severity) <= severities.indexOf(least),
  )

export const marks: Readonly<Record<Item["verdict"], string>> = {
  problem: "✗",
  known: "~",
  accepted: "~",
  note: "·",
  passed: "✓",
}

/** Formats an item as one line, plus one for each detail. `name` is the document's, and is left out of the location. */
export function itemLines({ verdict, id, text, details, location }: Item, name: string): ReadonlyArray<string> {
  const where =
    location && (verdict === "problem" || verdict === "note")
      ? ` (${location.file === name ? "line " : `${location.file}:`}${location.position.line})`
      : ""
  return [`${marks[verdict]} ${text}${where}${id ? ` [${id}]` : ""}`, ...details.map((detail) => `    ${detail}`)]
}

/**
 * A report as plain text, without its table and with the short form of its code blocks. `took` is the rehearsal's
 * duration, already formatted.
 */
export function asText({ name, headline, items, sections }: ReportDocument, took: string): string {
  const found = items.flatMap((item) => itemLines(item, name))
  const rest = sections.flatMap(({ text, code }) => [
    [text],
    (code?.short ?? code?.lines ?? []).map((line) => `  ${line}`.trimEnd()),
  ])
  const blocks = [[`${headline} (${took})`], found, ...rest].filter((lines) => lines.length > 0)
  return `${blocks.map((lines) => lines.map(shownLine).join("\n")).join("\n\n")}\n`
}
