import type { Cli } from "../cli/cli.ts"

/** The variables that are set. */
export const processEnvironment = (cli: Cli): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(cli.env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])))
