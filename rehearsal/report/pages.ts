import { parseAllDocuments, stringify } from "yaml"
import { CliError } from "../../client/errors.ts"
import { rules } from "../findings/all.ts"
import type { Rule } from "../findings/rule.ts"

const indented = (lines: ReadonlyArray<string>): string => lines.map((line) => `    ${line}`).join("\n")
const wrapped = (text: string): string => text.replace(/(.{1,100})(?: |$)/g, "$1\n").trimEnd()

/** Converts a rule's example from its flow style to the text of a YAML file. */
export const exampleFile = (example: string): string =>
  parseAllDocuments(example.replace(/^(?!---).+$/gm, "{ $& }"))
    .map((document) => stringify(document.toJS(), { lineWidth: 0 }))
    .join("---\n")

/** A finding's page, in Markdown that also reads well in a terminal. */
export function pageOf({ id, severity, page: { title, scenario, remedy, example, before } }: Rule): string {
  const shown = (text: string): string => indented(exampleFile(text).trimEnd().split("\n"))
  return `${[
    `## ${id} (${severity})`,
    wrapped(`${title}. ${scenario}`),
    wrapped(`Fix: ${remedy}`),
    ...(before ? ["Save this as `old.yml`:", shown(before)] : []),
    `To see it, save this as \`try.yml\` and run \`drydock rehearse${before ? " --baseline old.yml" : ""} try.yml\`:`,
    shown(example),
  ].join("\n\n")}\n`
}

/** The text of `--explain ID`. For an unknown ID, it throws a CliError that lists the IDs. */
export function explanation(id: string): string {
  const rule = rules.find((one) => one.id === id)
  if (rule) return pageOf(rule)
  throw new CliError(
    `--explain takes one of these IDs:\n${rules.map((one) => `  ${one.id.padEnd(21)}${one.page.title}`).join("\n")}`,
  )
}
