import { CliError } from "../../client/errors.ts"
import { rules } from "../findings/all.ts"
import type { Rule } from "../findings/rule.ts"

const indented = (lines: ReadonlyArray<string>): string => lines.map((line) => `    ${line}`).join("\n")
const wrapped = (text: string): string => text.replace(/(.{1,100})(?: |$)/g, "$1\n").trimEnd()

/** A finding's page, in Markdown that also reads well in a terminal. */
export const pageOf = ({ id, page: { title, scenario, remedy, example, atHome } }: Rule): string =>
  `${[
    `## ${id}`,
    wrapped(`${title}. ${scenario}`),
    wrapped(`What helps: ${remedy}`),
    "To try it, save this as `try.yml` and run `drydock rehearse try.yml`:",
    indented(example.trim().split("\n")),
    ...(atHome.length === 0
      ? []
      : ["On a swarm that you can spare:", indented(["docker stack deploy -c try.yml try", ...atHome])]),
  ].join("\n\n")}\n`

/** `--explain ID`. */
export function explanation(id: string): string {
  const rule = rules.find((one) => one.id === id)
  if (rule) return pageOf(rule)
  throw new CliError(
    `--explain takes one of\n${rules.map((one) => `  ${one.id.padEnd(21)}${one.page.title}`).join("\n")}`,
  )
}
