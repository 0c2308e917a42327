import type { UsedVariables } from "../../core/model/stack.ts"
import { looksSecret } from "../../core/redaction/looks-secret.ts"
import type { VariableUses } from "./variable-uses.ts"

const switchOrNumber = /^(true|false|yes|no|on|off|-?\d+(\.\d+)?)$/i
const passwordName =
  /pass(wd|word|wort|phrase|code)|passe?$|pwd$|_(pass|pwd)_|(^|[-_.])p(w|in)\d*($|[-_.])|kennwort|contrase/i

/** Whether a value is one that redaction hides. A boolean or a number, as in `MAX_TOKENS=100`, counts only as a password or PIN. */
export const isSecretValue = (name: string, value: string): boolean =>
  looksSecret({ name, value }) && (!switchOrNumber.test(value) || passwordName.test(name))

/** What a release records, if the files use any variable. It leaves out a name that has a value in only some of the files. */
export function variablesToRecord(uses: VariableUses): UsedVariables | undefined {
  const { values, blank, fromOptionalFiles, missingFiles } = uses
  if (values.size + blank.length + fromOptionalFiles.size + missingFiles.size === 0) return undefined

  const blankNames = new Set(blank.map(({ name }) => name))
  const set = [...values.keys()].filter((name) => !blankNames.has(name)).sort()
  return {
    Set: set,
    Blank: blank.flatMap(({ name, isBare }) => (isBare && !values.has(name) ? name : [])).sort(),
    Secret: set.filter((name) => [...(values.get(name) ?? [])].some((value) => isSecretValue(name, value))),
    ...(fromOptionalFiles.size > 0 && { FromOptionalFiles: [...fromOptionalFiles].sort() }),
  }
}
