import { shownLine } from "../../../core/shown-text.ts"
import type { Report } from "../../../sim/rehearsal/rehearse.ts"
import { statementsOf } from "../../../sim/rehearsal/sentences.ts"
import { labelCommand, patchLines } from "./patch.ts"
import { headline, type Rehearsed } from "./scenarios.ts"

/** The report as a comment of a pull request. */
export function markdown(report: Report, rehearsed: Rehearsed): string {
  const { findings, mended } = report
  const { file, source } = rehearsed
  const { assumed } = rehearsed
  const lines = [`### ${plain(headline(report, rehearsed))}`, ""]
  for (const { level, text, detail, findings: shown } of statementsOf(findings)) {
    const position = level === "problem" ? ` (${codeSpan(`${file}:${shown[0]?.position.line}`)})` : ""
    lines.push(`- ${level === "problem" ? "❌" : "ℹ️"} ${plain(text)}${position}${detail ? `<br>${plain(detail)}` : ""}`)
  }
  if (mended.text !== source) {
    lines.push(
      "",
      "With these changes it went well:",
      "",
      ...codeBlock("diff", patchLines(source, mended.text).map(shownLine)),
    )
    if (mended.labels.length > 0) lines.push("", ...codeBlock("sh", mended.labels.map(labelCommand)))
  }
  if (assumed.length > 0) lines.push("", `Assumed: ${assumed.map(plain).join("; ")}`)
  return `${lines.join("\n")}\n`
}

/** A text in one line, without what Markdown or HTML would read. */
export const plain = (text: string): string =>
  shownLine(text).replace(/[&\\`*_~{}[\]<>#|]/g, (mark) => `&#${mark.charCodeAt(0)};`)

/** A text as code. Its backquotes are fewer in a row than those around it. */
export function codeSpan(text: string): string {
  const line = shownLine(text)
  const longest = Math.max(0, ...[...line.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = "`".repeat(longest + 1)
  const room = /^[` ]|[` ]$/.test(line) ? " " : ""
  return `${fence}${room}${line}${room}${fence}`
}

/** Lines in a block of code that none of them ends. */
export function codeBlock(language: string, lines: ReadonlyArray<string>): ReadonlyArray<string> {
  const longest = Math.max(2, ...lines.flatMap((line) => [...line.matchAll(/`+/g)].map(([run]) => run.length)))
  const fence = "`".repeat(longest + 1)
  return [`${fence}${language}`, ...lines, fence]
}
