import { readFileSync } from "node:fs"
import { parse } from "yaml"

type Values = Readonly<Record<string, string>>

export const action: {
  readonly inputs: Readonly<Record<string, { readonly default: string }>>
  readonly runs: { readonly steps: readonly [{ readonly run: string; readonly env: Values }] }
} = parse(readFileSync(new URL("../../action.yml", import.meta.url), "utf8"))

/** The variables that a runner gives the action's step, for these inputs and this `github` context. */
export function stepEnvironment(inputs: Values, github: Values = {}): Values {
  const expand = (text: string): string =>
    text.replace(/\$\{\{ (github|inputs)\.([\w-]+) \}\}/g, (_, context, name) =>
      context === "github" ? (github[name] ?? "") : (inputs[name] ?? expand(action.inputs[name]?.default ?? "")),
    )
  return Object.fromEntries(Object.entries(action.runs.steps[0].env).map(([name, text]) => [name, expand(text)]))
}
