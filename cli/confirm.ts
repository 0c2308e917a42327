import { CliError } from "../client/errors.ts"
import type { Cli } from "./cli.ts"

/** Asks for confirmation. Only "y" is a yes; the end of stdin is a no, as in docker. */
export async function confirmed(cli: Cli, warning: string): Promise<boolean> {
  cli.out(`${warning}\nAre you sure you want to continue? [y/N] `)
  // A terminal delivers a line at a time, so the end of input is not awaited.
  const answer = (await cli.stdin(0)).toString("utf8").split("\n")[0] ?? ""
  return answer.trim().toLowerCase() === "y"
}

/** Asks before data may be lost, and throws CliError unless the answer is yes. A script can pipe it. */
export async function requireYes(cli: Cli, warning: string): Promise<void> {
  if (await confirmed(cli, warning)) return
  const hint = cli.console?.isTerminal ? "" : " To confirm in a script, pipe y into the command."
  if (hint) cli.out("\n")
  throw new CliError(`Nothing was changed.${hint}`)
}
