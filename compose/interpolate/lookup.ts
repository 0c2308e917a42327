/** Variables by name, such as those of the command's environment. */
export type Environment = Readonly<Record<string, string>>

/** Looks up a variable. Undefined means unset, which differs from empty. */
export type Lookup = (name: string) => string | undefined

export const lookupIn =
  (env: Environment): Lookup =>
  (name) =>
    Object.hasOwn(env, name) ? env[name] : undefined
