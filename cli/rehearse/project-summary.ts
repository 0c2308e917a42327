import { shownLine, shownText } from "../../core/shown-text.ts"
import { projectDocument, unexaminedOnOneHost } from "../../rehearsal/project/document.ts"
import { type Moment, type ProjectReport, rehearseProject } from "../../rehearsal/project/rehearse.ts"
import type { Played } from "../../rehearsal/report/document.ts"
import type { Cli } from "../cli.ts"
import { openProject } from "../compose/open.ts"
import { type ProjectFlags, projectFlags } from "../compose/project.ts"

/** `drydock rehearse compose.yaml`. */
export async function playProject(cli: Cli, paths: ReadonlyArray<string>, seed: string): Promise<Played> {
  const started = performance.now()
  const defaults = Object.fromEntries(Object.entries(projectFlags).map(([name, { initial }]) => [name, initial]))
  // Every option as it is when it is not given, but the file.
  const flags = { ...defaults, file: paths } as unknown as ProjectFlags
  const report = await rehearseProject(cli, await openProject(cli, flags), seed || "1")
  const document = projectDocument(report, paths)
  const text = projectSummary(report, document.headline, cli.isTerminal ? performance.now() - started : undefined)
  return { document, json: report, text }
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
    `\n${unexaminedOnOneHost}\n`,
  ].join("")
}
