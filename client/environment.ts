import type { Caller } from "./caller.ts"

/** The variables that are set. */
export const processEnvironment = (caller: Pick<Caller, "env">): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(caller.env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  )
