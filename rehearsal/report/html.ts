import { ruleOf } from "../findings/all.ts"
import { type Item, marks, type ReportDocument, type Section } from "./document.ts"
import { escaped } from "./junit.ts"
import { pageOf } from "./pages.ts"

const style = `
:root { color-scheme: light dark; --bad: light-dark(#b3261e, #ff9b90); --line: light-dark(#ddd, #444) }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
li::marker { content: attr(data-mark) "  " } li.problem::marker { color: var(--bad) } summary { cursor: pointer }
small { opacity: .75 } pre { overflow: auto; padding: .8rem; border: 1px solid var(--line); border-radius: 6px }
ins { color: light-dark(#136c2e, #7ee29a); text-decoration: none }
table { border-collapse: collapse; width: 100% } th, td { text-align: left; padding: .25rem .6rem; border-bottom: 1px solid var(--line) }
td.bad { color: var(--bad); font-weight: 600 }`

/**
 * A report as a standalone page: the findings, each with its explanation, and every scenario with what it did to every
 * service.
 */
export function asHtml({ headline, items, sections, table }: ReportDocument): string {
  const rows = table && [
    table.head.map((text) => `<th>${escaped(text)}</th>`),
    ...table.rows.map((cells) =>
      cells.map(({ text, isBad }) => `<td${isBad ? ' class="bad"' : ""}>${escaped(text)}</td>`),
    ),
  ]
  return `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escaped(headline)}</title><style>${style}</style>
<h1>${escaped(headline)}</h1>
<ul>${items.map(itemHtml).join("\n")}</ul>
${sections.map(sectionHtml).join("\n")}
${rows ? `<h2>Every scenario</h2>\n<table>${rows.map((cells) => `<tr>${cells.join("")}</tr>`).join("\n")}</table>` : ""}
</html>
`
}

function itemHtml({ verdict, id, text, details, location }: Item): string {
  const where = location ? ` <small>${escaped(location.file)}:${location.position.line}</small>` : ""
  const more = details.map((detail) => `<br><small>${escaped(detail)}</small>`).join("")
  const page = id
    ? `<details><summary><small>${id}</small></summary><pre>${escaped(pageOf(ruleOf(id)))}</pre></details>`
    : ""
  return `<li class="${verdict}" data-mark="${marks[verdict]}">${escaped(text)}${where}${more}${page}</li>`
}

function sectionHtml({ text, code }: Section): string {
  const lines = code?.lines.map((line) =>
    code.language === "diff" && line.startsWith("+") ? `<ins>${escaped(line)}</ins>` : escaped(line),
  )
  return `<p>${escaped(text)}</p>${lines ? `<pre>${lines.join("\n")}</pre>` : ""}`
}
