import { CliError } from "../client/errors.ts"
import type { Cli } from "./cli.ts"

/** Asks for confirmation. Only "y" is a yes; the end of stdin is a no, as in docker. */
export async function confirmed(cli: Cli, warning: string): Promise<boolean> {
  cli.out(`${warning}\nAre you sure you want to continue? [y/N] `)
  // A terminal delivers a line at a time, so the end of input is not awaited.
  const answer = (await cli.stdin(0)).toString("utf8").split("\n")[0] ?? ""
  return answer.trim().toLowerCase() === "y"
}

/**
 * In a terminal, asks the user to confirm, and throws CliError if they decline. In a script, only prints the warning.
 */
export async function confirmOrWarn(cli: Cli, warning: string): Promise<void> {
  if (!cli.console?.isTerminal) cli.err(`${warning}\n`)
  else if (!(await confirmed(cli, warning))) throw new CliError("Nothing was changed.")
}
