import { shownLine } from "../../../core/shown-text.ts"
import type { Report } from "../../../sim/rehearsal/rehearse.ts"
import { statementsOf } from "../../../sim/rehearsal/sentences.ts"
import type { RehearsedNode } from "../../../sim/rehearsal/shape.ts"
import { duration } from "../../../sim/rehearsal/words.ts"
import { labelCommand, shortPatch } from "./patch.ts"

/** What a report does not know of itself. */
export interface Rehearsed {
  /** As the user named it. */
  readonly file: string
  /** What is in it. */
  readonly source: string
  readonly nodes: ReadonlyArray<RehearsedNode>
  /** What nobody said, in words. */
  readonly assumed: ReadonlyArray<string>
  readonly took_ms: number
  /** The changes that help are in the file by now (`--fix`). */
  readonly isFixed?: boolean
}

/** "shop.yml: 5 problems in 36 scenarios on 3 managers and 3 workers". */
export function headline({ findings, outcomes }: Report, { file, nodes }: Rehearsed): string {
  const managers = nodes.filter(({ role }) => role === "manager").length
  const problems = statementsOf(findings).filter(({ level }) => level === "problem").length
  const cluster = [count(managers, "manager"), count(nodes.length - managers, "worker")].join(" and ")
  return `${file}: ${problems === 0 ? "no problems" : count(problems, "problem")} in ${outcomes.length} scenarios on ${cluster}`
}

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`

/** The report as a person reads it: worst first, then the changes that help. */
export function summary(report: Report, rehearsed: Rehearsed): string {
  const { findings, mended } = report
  const { file, source, took_ms, isFixed } = rehearsed
  const { assumed } = rehearsed
  const found: Array<string> = []
  for (const { level, text, detail, findings: shown } of statementsOf(findings)) {
    const where = level === "problem" && source !== "" ? ` (line ${shown[0]?.position.line})` : ""
    found.push(`${level === "problem" ? "✗" : "·"} ${text}${where}`)
    if (detail) found.push(`    ${detail}`)
  }
  const blocks = [[`${shownLine(headline(report, rehearsed))} (${duration(took_ms)})`], found.map(shownLine)]
  if (mended.text !== source) {
    const changes = [
      ...shortPatch(source, mended.text).map(shownLine),
      ...mended.labels.map((label) => `$ ${labelCommand(label)}`),
    ]
    blocks.push(
      [`With these changes to ${shownLine(file)} it went well; ${isFixed ? "they are written" : "--fix writes them"}:`],
      changes.map((line) => `  ${line}`.trimEnd()),
    )
  }
  if (assumed.length > 0) blocks.push([shownLine(`Assumed: ${assumed.join("; ")}`)])
  return `${blocks.flatMap((lines) => (lines.length > 0 ? [lines.join("\n")] : [])).join("\n\n")}\n`
}
