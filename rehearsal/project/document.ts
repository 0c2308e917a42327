import type { Item, Played } from "../report/document.ts"
import { counted } from "../words.ts"
import type { ProjectReport } from "./rehearse.ts"

/** Without this, a report with no problems would read as a project that works. */
export const unexaminedOnOneHost =
  "Not looked at: whether services reach each other and answer, where their data is kept, and updates. " +
  "To run the checks for stacks, pass --managers 1"

/** The report of a project in `paths`, for the formats that all rehearsals share. */
export function projectDocument(report: ProjectReport, paths: ReadonlyArray<string>): Played["document"] {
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
  return { name, headline, items, cases, sections: [{ text: unexaminedOnOneHost }] }
}
