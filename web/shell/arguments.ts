import * as Result from "effect/Result"
import { bool, type FlagTable } from "../../cli/args/flag.ts"
import { parseArgs } from "../../cli/args/parse.ts"
import type { Input } from "../../cli/command.ts"
import { CliError } from "../../client/errors.ts"

/**
 * Reads the arguments of a tool that only the page has. `usage` names those that it needs in capitals, without brackets.
 * Throws CliError, also for `--help`.
 */
export function parsed<F extends FlagTable>(usage: string, words: ReadonlyArray<string>, flags: F): Input<F> {
  const options = Object.entries(flags).map(([name, { short }]) => (short ? `-${short}/--${name}` : `--${name}`))
  const help = `Usage:  ${usage}${options.length > 0 ? `\n\nOptions in this page: ${options.join(", ")}` : ""}`
  const found = parseArgs(words, { ...flags, help: bool("Print usage") })
  if (Result.isFailure(found)) throw new CliError(`${found.failure}\n\n${help}`, 125)
  if (found.success.flags.help) throw new CliError(help, 0)
  if (found.success.args.length < (usage.match(/ [A-Z]/g)?.length ?? 0)) throw new CliError(help)
  return found.success as Input<F>
}
