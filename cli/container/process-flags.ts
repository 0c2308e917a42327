import { CliError } from "../../client/errors.ts"
import type { ExecRequest } from "../../client/tasks/exec.ts"
import { bool, type FlagValues, list, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { mergeEnv } from "../service/options/environment.ts"

/** The options that `run` and `exec` have in common. */
export const processFlags = {
  detach: bool("Run in the background", { short: "d" }),
  env: list("Set environment variables", { short: "e" }),
  "env-file": list("Read in a file of environment variables"),
  interactive: bool("Keep STDIN open even if not attached", { short: "i" }),
  privileged: bool("Give extended privileges"),
  tty: bool("Allocate a pseudo-TTY", { short: "t" }),
  user: text("Username or UID", { short: "u" }),
  workdir: text("Working directory inside the container", { short: "w" }),
}

export type ProcessFlags = FlagValues<typeof processFlags>

/** What the bodies of `create` and `exec` have in common. */
export const processOf = (flags: ProcessFlags, { env }: Cli): Omit<ExecRequest, "Cmd"> => ({
  Tty: flags.tty,
  User: flags.user,
  WorkingDir: flags.workdir,
  Env: mergeEnv(flags["env-file"], flags.env, env),
})

/** Refuses `-it` without a terminal, as docker does: the end of a pipe's input would never reach the process. */
export function checkTerminal(cli: Cli, { tty, interactive, detach }: ProcessFlags): void {
  if (tty && interactive && !detach && cli.console?.isTerminal !== true)
    throw new CliError("the input device is not a TTY")
}

export const detachKeysFlag = { "detach-keys": text("Override the key sequence for detaching a container") }
