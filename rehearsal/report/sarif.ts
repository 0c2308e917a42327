import { relative, resolve } from "../../core/platform/path.ts"
import { drydockVersion } from "../../core/version.ts"
import { rules } from "../findings/all.ts"
import { repositoryRoot } from "../git.ts"
import type { ReportDocument } from "./document.ts"
import { pageOf } from "./pages.ts"

/** The rule for a failed test, which no other rule covers. */
const other = { id: "rehearsal-failed", shortDescription: { text: "A rehearsal test failed" } }

/**
 * A report in SARIF 2.1.0, which code scanning shows at the lines of a pull request. It reads paths from the
 * repository's root.
 */
export function asSarif({ name, items, results = items }: ReportDocument, cwd: string): string {
  const described = rules.map((rule) => ({
    id: rule.id,
    shortDescription: { text: rule.page.title },
    fullDescription: { text: rule.page.scenario },
    help: { text: rule.page.remedy, markdown: pageOf(rule) },
  }))
  const root = repositoryRoot(cwd)
  const uriOf = (file: string): string =>
    relative(root, resolve(cwd, file)).split(/[/\\]/).map(encodeURIComponent).join("/") || "."
  // GitHub refuses the whole file if one result has no location, so such results point to line 1 of the report's name.
  const whole = { file: name, position: { line: 1, column: 1 } }
  const found = results
    .filter(({ verdict }) => verdict !== "passed")
    .map(({ verdict, id = other.id, subject, text, details, location = whole }) => ({
      ruleId: id,
      level: verdict === "problem" ? "error" : verdict === "known" ? "warning" : "note",
      // Square brackets are escaped, because they make links in a SARIF message.
      message: { text: [text, ...details].join("\n").replace(/[[\]\\]/g, "\\$&") },
      locations: [
        {
          physicalLocation: {
            artifactLocation: { uri: uriOf(location.file) },
            region: { startLine: location.position.line, startColumn: location.position.column },
          },
        },
      ],
      partialFingerprints: { "subject/v1": `${id} ${subject}` },
      suppressions: verdict === "accepted" ? [{ kind: "inSource", justification: details.join("\n") }] : [],
    }))
  const driver = { name: "drydock rehearse", version: drydockVersion, rules: [...described, other] }
  return `${JSON.stringify({ version: "2.1.0", runs: [{ tool: { driver }, results: found }] }, null, 2)}\n`
}
