/** How a file uses a variable: "bare" if a blank value goes in as it is, and "defaulted" if the file has another for it. */
export type Use = "bare" | "defaulted"

/** Sees each use of a variable. What it returns is used if that variable is unset or empty. */
export type StandIn = (name: string, value: string | undefined, use: Use) => string | undefined

/** The key of an environment's `StandIn`. It is a symbol, so that it passes into derived environments as no variable. */
export const standInKey = Symbol("stand-in")

/** A service's `env_file`, as it was read. */
export interface EnvFile {
  readonly path: string
  readonly isOptional: boolean
  /** The variables that the file adds or changes. Undefined if the file is missing. */
  readonly variables: ReadonlyMap<string, string> | undefined
}

/** The key of an environment's function that sees each `env_file`. */
export const onEnvFileKey = Symbol("on env_file")

/** Variables by name, such as those of the command's environment. */
export type Environment = Readonly<Record<string, string>> & {
  readonly [standInKey]?: StandIn
  readonly [onEnvFileKey]?: (file: EnvFile) => void
}

/**
 * Looks up a variable. Undefined means unset, which differs from empty. Without `use`, the value goes into no file.
 * `fallback` is the value that the caller will take for an unset variable.
 */
export type Lookup = (name: string, use?: Use, fallback?: string) => string | undefined

export const lookupIn =
  (env: Environment): Lookup =>
  (name, use, fallback) => {
    const value = Object.hasOwn(env, name) ? env[name] : fallback
    const standIn = use && env[standInKey]?.(name, value, use)
    return value || (standIn ?? value)
  }

/** The use of a variable with an operator. An empty one passes the default or the error of `${A-default}` or `${A?error}`. */
export const useWith = (operator: string, rest: string, value: string | undefined): Use =>
  value === "" && (operator === "?" || (operator === "-" && rest !== "")) ? "bare" : "defaulted"

/** Adds variables to a lookup, whose own take precedence. */
export const withFallback =
  (lookup: Lookup, others: ReadonlyMap<string, string | null>): Lookup =>
  (name, use, fallback) => {
    const other = others.get(name) ?? fallback
    return lookup(name, use, other) ?? other
  }

/** The most text that variables may put into one file. Variables that use each other twice would double without end. */
const expanded_max = 16 * 2 ** 20

/** A lookup for one file. Once the values that it has given exceed the limit, it gives empty ones. */
export class LimitedLookup {
  readonly lookup: Lookup
  #length = 0

  constructor(lookup: Lookup) {
    this.lookup = (name, use) => {
      const value = lookup(name, use)
      this.#length += value?.length ?? 0
      return this.failure ? "" : value
    }
  }

  /** The message for a file that has exceeded the limit. */
  get failure(): string | undefined {
    return this.#length > expanded_max ? "the variables in this file expand to more than 16 MiB" : undefined
  }
}
