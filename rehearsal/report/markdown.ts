import { shownLine } from "../../core/shown-text.ts"
import type { Item, ReportDocument } from "./document.ts"

const marks: Readonly<Record<Item["verdict"], string>> = {
  problem: "❌",
  known: "➖",
  accepted: "➖",
  note: "ℹ️",
  passed: "✅",
}

/** A report in Markdown, for a comment on a pull request. */
export function asMarkdown({ headline, items, sections }: ReportDocument): string {
  const found = items.map(({ verdict, id, text, details, location }) => {
    const where =
      location && verdict === "problem" ? ` (${codeSpan(`${location.file}:${location.position.line}`)})` : ""
    return [`- ${marks[verdict]} ${plain(text)}${where}${id ? ` ${codeSpan(id)}` : ""}`, ...details.map(plain)].join(
      "<br>",
    )
  })
  const rest = sections.flatMap(({ text, code }) => [
    "",
    plain(text),
    ...(code ? ["", ...codeBlock(code.language, code.lines.map(shownLine))] : []),
  ])
  return `${[`### ${plain(headline)}`, "", ...found, ...rest].join("\n")}\n`
}

/** Escapes a text, so that it is one line without Markdown or HTML syntax. */
export const plain = (text: string): string =>
  shownLine(text).replace(/[&\\`*_~{}[\]<>#|]/g, (mark) => `&#${mark.charCodeAt(0)};`)

/** Formats a text as a code span, with more backquotes around it than it has in a row. */
export function codeSpan(text: string): string {
  const line = shownLine(text)
  const longest = Math.max(0, ...[...line.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = "`".repeat(longest + 1)
  const room = /^[` ]|[` ]$/.test(line) ? " " : ""
  return `${fence}${room}${line}${room}${fence}`
}

/** A block of code, with a fence that none of its lines can end. */
export function codeBlock(language: string, lines: ReadonlyArray<string>): ReadonlyArray<string> {
  const longest = Math.max(2, ...lines.flatMap((line) => [...line.matchAll(/`+/g)].map(([run]) => run.length)))
  const fence = "`".repeat(longest + 1)
  return [`${fence}${language}`, ...lines, fence]
}
