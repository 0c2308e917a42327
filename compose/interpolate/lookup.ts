/** Variables by name, such as those of the command's environment. */
export type Environment = Readonly<Record<string, string>>

/** Looks up a variable. Undefined means unset, which differs from empty. */
export type Lookup = (name: string) => string | undefined

export const lookupIn =
  (env: Environment): Lookup =>
  (name) =>
    Object.hasOwn(env, name) ? env[name] : undefined

/** The most text that variables may put into one file. Variables that use each other twice would double without end. */
const expanded_max = 16 * 2 ** 20

/** A lookup for one file. Once the values that it has given exceed the limit, it gives empty ones. */
export class LimitedLookup {
  readonly lookup: Lookup
  #length = 0

  constructor(lookup: Lookup) {
    this.lookup = (name) => {
      const value = lookup(name)
      this.#length += value?.length ?? 0
      return this.failure ? "" : value
    }
  }

  /** The message for a file that has exceeded the limit. */
  get failure(): string | undefined {
    return this.#length > expanded_max ? "the variables in this file expand to more than 16 MiB" : undefined
  }
}
