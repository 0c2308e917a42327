// Notes which variables the files of a deploy use, and which of them have a value.

import {
  type EnvFile,
  type Environment,
  onEnvFileKey,
  type StandIn,
  standInKey,
} from "../../compose/interpolate/lookup.ts"
import type { ProjectInput } from "../../compose/spec/load.ts"
import { withSlashes } from "../../core/client-path.ts"
import { relative, resolve } from "../../core/platform/path.ts"

/** A variable that is unset or empty. */
export interface BlankVariable {
  readonly name: string
  readonly isUnset: boolean
  /** Whether some use of it has no default. */
  readonly isBare: boolean
}

type Variables = Pick<ProjectInput, "env" | "envWith">

/** The environment with which a load of the files asks `standIn` about each variable. */
export const envWithStandIn = ({ env, envWith }: Variables, standIn: StandIn): Environment =>
  envWith?.(standIn) ?? { ...env, [standInKey]: standIn }

/** What a load of the files has seen of their variables. */
export class VariableUses {
  readonly #blank = new Map<string, BlankVariable>()
  readonly #directory: string
  #hasEnvFiles = false
  /** The values of each variable that has one. They can differ between the files. */
  readonly values = new Map<string, Set<string>>()
  /** The variables that come from an optional `env_file`, as `PATH:NAME`. */
  readonly fromOptionalFiles = new Set<string>()
  /** The optional `env_file`s that are missing, by their paths in the project. */
  readonly missingFiles = new Set<string>()
  /** The variables that an `env_file` sets to nothing. */
  readonly emptyInFiles = new Set<string>()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** The same input, whose load is noted here. */
  watching<A extends Variables>(input: A): A {
    return { ...input, env: { ...envWithStandIn(input, this.#noteUse), [onEnvFileKey]: this.#noteEnvFile } }
  }

  readonly #noteUse: StandIn = (name, value, use) => {
    const earlier = this.#blank.get(name)
    if (value) this.values.set(name, (this.values.get(name) ?? new Set<string>()).add(value))
    else if (!earlier?.isBare) this.#blank.set(name, { name, isUnset: value === undefined, isBare: use === "bare" })
    return undefined
  }

  readonly #noteEnvFile = ({ path, isOptional, variables }: EnvFile): void => {
    this.#hasEnvFiles = true
    const inProject = withSlashes(relative(this.#directory, resolve(this.#directory, path)))
    if (variables === undefined) this.missingFiles.add(inProject)
    for (const [name, value] of variables ?? []) {
      if (value === "") this.emptyInFiles.add(name)
      else if (isOptional) this.fromOptionalFiles.add(`${inProject}:${name}`)
    }
  }

  get blank(): ReadonlyArray<BlankVariable> {
    return [...this.#blank.values()]
  }

  get isEmpty(): boolean {
    return this.values.size + this.#blank.size === 0 && !this.#hasEnvFiles
  }

  /** Whether the files lack any value. Otherwise there is nothing to compare with the stack. */
  get lacksValues(): boolean {
    return this.#blank.size + this.missingFiles.size + this.emptyInFiles.size > 0
  }
}
