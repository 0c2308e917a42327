// Notes which variables the files of a deploy use, and which of them have a value.

import type { EnvFile, StandIn } from "../../compose/interpolate/lookup.ts"
import { withSlashes } from "../../core/client-path.ts"
import type { UsedVariables } from "../../core/model/stack.ts"
import { relative, resolve } from "../../core/platform/path.ts"
import { looksSecret } from "../../core/redaction/looks-secret.ts"

const switchOrNumber = /^(true|false|yes|no|on|off|-?\d+(\.\d+)?)$/i
const passwordName =
  /pass(wd|word|wort|phrase|code)|passe?$|pwd$|_(pass|pwd)_|(^|[-_.])p(w|in)\d*($|[-_.])|kennwort|contrase/i

/** Whether a value is one that redaction hides. A boolean or a number, as in `MAX_TOKENS=100`, counts only as a password or PIN. */
export const isSecretValue = (name: string, value: string): boolean =>
  looksSecret({ name, value }) && (!switchOrNumber.test(value) || passwordName.test(name))

/** A variable that is unset or empty. */
export interface BlankVariable {
  readonly name: string
  readonly isUnset: boolean
  /** Whether some use of it has no default. */
  readonly isBare: boolean
}

/** What a load of the files with `standIn` and `onEnvFile` has seen. */
export class VariableUses {
  /** For each variable with a value, whether that is secret. */
  readonly #set = new Map<string, boolean>()
  readonly #blank = new Map<string, BlankVariable>()
  readonly #fromOptionalFiles = new Set<string>()
  readonly #directory: string
  /** The optional `env_file`s that are missing, by their paths in the project. */
  readonly missingFiles = new Set<string>()
  /** The variables that an `env_file` sets to nothing. */
  readonly emptyInFiles = new Set<string>()

  constructor(directory: string) {
    this.#directory = directory
  }

  readonly standIn: StandIn = (name, value, use) => {
    const earlier = this.#blank.get(name)
    if (value) this.#set.set(name, this.#set.get(name) || isSecretValue(name, value))
    else if (!earlier?.isBare) this.#blank.set(name, { name, isUnset: value === undefined, isBare: use === "bare" })
    return undefined
  }

  readonly onEnvFile = ({ path, isOptional, variables }: EnvFile): void => {
    const inProject = withSlashes(relative(this.#directory, resolve(this.#directory, path)))
    if (variables === undefined) this.missingFiles.add(inProject)
    for (const [name, value] of variables ?? []) {
      if (value === "") this.emptyInFiles.add(name)
      else if (isOptional) this.#fromOptionalFiles.add(`${inProject}:${name}`)
    }
  }

  get blank(): ReadonlyArray<BlankVariable> {
    return [...this.#blank.values()]
  }

  /** Whether the files lack any value. Otherwise there is nothing to compare with the stack. */
  get lacksValues(): boolean {
    return this.#blank.size + this.missingFiles.size + this.emptyInFiles.size > 0
  }

  /** What the release records, if the files use any variable. It leaves out a name that has a value in only some of the files. */
  get names(): UsedVariables | undefined {
    if (this.#set.size + this.#blank.size + this.#fromOptionalFiles.size + this.missingFiles.size === 0)
      return undefined
    const set = [...this.#set.keys()].filter((name) => !this.#blank.has(name)).sort()
    return {
      Set: set,
      Blank: this.blank.flatMap(({ name, isBare }) => (isBare && !this.#set.has(name) ? name : [])).sort(),
      Secret: set.filter((name) => this.#set.get(name)),
      ...(this.#fromOptionalFiles.size > 0 && { FromOptionalFiles: [...this.#fromOptionalFiles].sort() }),
    }
  }
}
