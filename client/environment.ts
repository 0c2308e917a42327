import type { Caller } from "./caller.ts"

/** The caller's environment variables, without those that are undefined. */
export const processEnvironment = (caller: Pick<Caller, "env">): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(caller.env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  )
