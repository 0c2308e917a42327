// The entry of dist/bundle/compose.cjs, which has no other commands and so starts sooner.
import { compose } from "../compose-commands.ts"
import { dispatch } from "../dispatch.ts"
import { endWithNpm, endWithOutput, processContext } from "../process.ts"

/** Runs a command line that begins with `compose` in this process. */
export function main(argv: ReadonlyArray<string>): Promise<number> {
  endWithNpm()
  endWithOutput()
  return dispatch({ summary: "", commands: { compose } }, argv, processContext)
}
