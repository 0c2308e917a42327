import { projectFlags } from "../../client/compose/read-project.ts"
import { shownLine, shownText } from "../../core/shown-text.ts"
import { type Moment, type ProjectReport, rehearseProject } from "../../rehearsal/project/rehearse.ts"
import type { Item, Played } from "../../rehearsal/report/document.ts"
import { counted } from "../../rehearsal/words.ts"
import type { Cli } from "../cli.ts"

/** `drydock rehearse compose.yaml`. */
export async function playProject(cli: Cli, paths: ReadonlyArray<string>, seed: string): Promise<Played> {
  const started = performance.now()
  const defaults = Object.fromEntries(Object.entries(projectFlags).map(([name, { initial }]) => [name, initial]))
  // Every option as it is when it is not given, but the file.
  const flags = { ...defaults, file: paths } as unknown as Parameters<typeof rehearseProject>[1]
  const report = await rehearseProject(cli, flags, seed || "1")
  const name = paths.join(", ")
  const failed =
    report.failure === undefined
      ? []
      : [{ level: "problem", title: "it does not come up", advice: report.failure } as const]
  const location = { file: paths[0] ?? "", position: { line: 1, column: 1 } }
  const items = [...failed, ...report.findings].map(
    ({ level, title, advice }): Item => ({ verdict: level, subject: title, text: title, details: [advice], location }),
  )
  const problems = items.flatMap(({ verdict, text }) => (verdict === "problem" ? text : []))
  const headline = `${name}: ${counted(problems.length, "problem")} in ${counted(report.scenarios, "scenario")} on one host`
  const cases = [{ name: "the project runs on one host", seconds: 0, failure: problems.join("\n") || undefined }]
  const text = projectSummary(report, headline, cli.isTerminal ? performance.now() - started : undefined)
  return { document: { name, headline, items, cases, sections: [] }, json: report, text }
}

/** The report as text. `took_ms` is only shown to people. */
function projectSummary({ start, failure, findings }: ProjectReport, headline: string, took_ms?: number): string {
  const time = took_ms === undefined ? "" : ` (${(took_ms / 1000).toFixed(1)} s)`
  const width = Math.max(0, ...start.map(({ service }) => service.length))
  const line = ({ at, service, what, after }: Moment): string => {
    const when = `+${(at / 1000).toFixed(1)}s`.padStart(8)
    return `${shownLine(`${when}  ${service.padEnd(width)}  ${what}${after === undefined ? "" : `, after ${after}`}`)}\n`
  }
  return [
    `${shownLine(headline)}${time}\n\n`,
    ...start.map(line),
    ...(failure === undefined ? [] : [`\n✗ it does not come up: ${shownText(failure)}\n`]),
    ...findings.map(
      ({ level, title, advice }) =>
        `\n${level === "problem" ? "✗" : "·"} ${shownLine(title)}\n    ${shownLine(advice)}\n`,
    ),
  ].join("")
}
