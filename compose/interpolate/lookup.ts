/** Sees each use of a variable without a default. What it returns is used if that variable is unset or empty. */
export type StandIn = (name: string, value: string | undefined) => string | undefined

/** The key of an environment's `StandIn`. It is a symbol, so that it passes into derived environments as no variable. */
export const standInKey = Symbol("stand-in")

/** Variables by name, such as those of the command's environment. */
export type Environment = Readonly<Record<string, string>> & { readonly [standInKey]?: StandIn }

/**
 * Looks up a variable. Undefined means unset, which differs from empty. `isBare` says that the file has no default
 * for this use.
 */
export type Lookup = (name: string, isBare?: boolean) => string | undefined

export const lookupIn =
  (env: Environment): Lookup =>
  (name, isBare) => {
    const value = Object.hasOwn(env, name) ? env[name] : undefined
    const standIn = isBare ? env[standInKey]?.(name, value) : undefined
    return value || (standIn ?? value)
  }

/** Whether an empty variable passes the default or the error of `${A-default}` or `${A?error}`. */
export const keepsEmpty = (operator: string, rest: string, value: string | undefined): boolean =>
  value === "" && (operator === "?" || (operator === "-" && rest !== ""))

/** Adds variables to a lookup, whose own take precedence. */
export const withFallback =
  (lookup: Lookup, others: ReadonlyMap<string, string | null>): Lookup =>
  (name, isBare) => {
    const other = others.get(name) ?? undefined
    return lookup(name, isBare && (other === undefined || lookup(name) !== undefined)) ?? other
  }

/** The most text that variables may put into one file. Variables that use each other twice would double without end. */
const expanded_max = 16 * 2 ** 20

/** A lookup for one file. Once the values that it has given exceed the limit, it gives empty ones. */
export class LimitedLookup {
  readonly lookup: Lookup
  #length = 0

  constructor(lookup: Lookup) {
    this.lookup = (name, isBare) => {
      const value = lookup(name, isBare)
      this.#length += value?.length ?? 0
      return this.failure ? "" : value
    }
  }

  /** The message for a file that has exceeded the limit. */
  get failure(): string | undefined {
    return this.#length > expanded_max ? "the variables in this file expand to more than 16 MiB" : undefined
  }
}
