import { root } from "./commands.ts"
import { dispatch } from "./dispatch.ts"
import type { ProcessContext } from "./process.ts"

export type { Cli } from "./cli.ts"

/** Runs a command line and returns its exit code. All input and output goes through `context`. */
export const main = (argv: ReadonlyArray<string>, context: ProcessContext): Promise<number> =>
  dispatch(root, argv, context)
