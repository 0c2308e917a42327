import type { Report } from "../../../sim/rehearsal/rehearse.ts"
import { statementsOf } from "../../../sim/rehearsal/sentences.ts"
import { outcomeOf } from "../../../sim/rehearsal/symptoms.ts"
import { duration } from "../../../sim/rehearsal/words.ts"
import { escaped } from "./junit.ts"
import { labelCommand, patchLines } from "./patch.ts"
import { headline, type Rehearsed } from "./scenarios.ts"

const style = `
:root { color-scheme: light dark; --bad: light-dark(#b3261e, #ff9b90); --line: light-dark(#ddd, #444) }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
li.problem::marker { content: "✗  "; color: var(--bad) } li.note::marker { content: "·  " }
small { opacity: .75 } pre { overflow: auto; padding: .8rem; border: 1px solid var(--line); border-radius: 6px }
ins { color: light-dark(#136c2e, #7ee29a); text-decoration: none }
table { border-collapse: collapse; width: 100% } th, td { text-align: left; padding: .25rem .6rem; border-bottom: 1px solid var(--line) }
td.bad { color: var(--bad); font-weight: 600 }`

/** The report as a page of its own: what was found, and every scenario with what it did to every service. */
export function html(report: Report, rehearsed: Rehearsed): string {
  const { findings, outcomes, mended } = report
  const { source } = rehearsed
  const { assumed } = rehearsed
  const items = statementsOf(findings).map(
    ({ level, text, detail }) =>
      `<li class="${level}">${escaped(text)}${detail ? `<br><small>${escaped(detail)}</small>` : ""}</li>`,
  )
  const services = outcomes[0]?.services.map(({ service }) => service) ?? []
  const rows = outcomes.map((outcome) => {
    const cells = services.map((service) => cell(outcomeOf(outcome, service)))
    return `<tr><td>${escaped(outcome.scenario.title)}</td>${cells.join("")}</tr>`
  })
  const changes = patchLines(source, mended.text).map((line) =>
    line.startsWith("+") ? `<ins>${escaped(line)}</ins>` : escaped(line),
  )
  return `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escaped(headline(report, rehearsed))}</title><style>${style}</style>
<h1>${escaped(headline(report, rehearsed))}</h1>
<ul>${items.join("\n")}</ul>
${changes.length > 0 ? `<h2>With these changes it went well</h2><pre>${[...changes, ...mended.labels.map(labelCommand).map(escaped)].join("\n")}</pre>` : ""}
<h2>Every scenario</h2>
<table><tr><th>What happened</th>${services.map((service) => `<th>${escaped(service)}</th>`).join("")}</tr>
${rows.join("\n")}</table>
${assumed.length > 0 ? `<p><small>Assumed: ${escaped(assumed.join("; "))}</small></p>` : ""}
</html>
`
}

/** How long requests to the service failed, and what is left of it. */
function cell(own: ReturnType<typeof outcomeOf>): string {
  if (own === undefined) return "<td></td>"
  const { running, desired, failed_ms, data } = own
  if (running < desired) return `<td class="bad">${running}/${desired}</td>`
  if (data) return '<td class="bad">without its data</td>'
  return failed_ms < 500 ? "<td>ok</td>" : `<td>${duration(failed_ms)}</td>`
}
