import type { Caller } from "../../client/caller.ts"
import { isTrue } from "../../client/compose/environment.ts"
import type { OpenProject } from "../../client/compose/open.ts"
import { CliError, interrupted } from "../../client/errors.ts"
import { existsSync, realpathSync } from "../../core/platform/files.ts"
import { resolve } from "../../core/platform/path.ts"
import { bool, type Flag, type FlagTable, int } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import type { Command, Input } from "../command.ts"
import { withParts } from "../written.ts"
import { projectFlags } from "./project.ts"

/** A command line that can run projects. */
export type ComposeCli = Cli & Caller

/**
 * Defines a command of `compose`. It has the project's options besides its own, handles SIGTERM like ctrl-C, and with
 * `--progress json` reports its error as JSON.
 */
export const composeCommand = <const F extends FlagTable>(
  own: Omit<Command<F>, "run"> & { run(cli: ComposeCli, input: Input<F> & Input<typeof projectFlags>): Promise<void> },
): Command => ({
  ...own,
  // The command's own options are spread twice, so that they take precedence both for shorthand letters, where the
  // first entry counts, and for long names, where the last does.
  flags: { ...own.flags, ...projectFlags, ...own.flags },
  async run(cli, input: Input<F> & Input<typeof projectFlags>) {
    const { signals } = cli
    const listeners = new Set<() => void>()
    const forget = signals?.on(["SIGINT", "SIGTERM"], () => {
      if (listeners.size === 0) signals.exit(interrupted)
      for (const act of [...listeners]) act()
    })
    const onInterrupt: Cli["onInterrupt"] = (act) => {
      listeners.add(act)
      return () => void listeners.delete(act)
    }
    try {
      const confirm = (question: string) => ask(cli, question)
      await own.run(withParts(cli, { cwd: logicalDirectory(cli), confirm, ...(signals && { onInterrupt }) }), input)
    } catch (error) {
      const asJson = (input.flags.progress || cli.env.COMPOSE_PROGRESS) === "json"
      if (!asJson || !(error instanceof CliError) || error.message === "") throw error
      throw new CliError(JSON.stringify({ error: true, message: error.message }), error.exitCode)
    } finally {
      forget?.()
    }
  },
})

/**
 * The working directory as the shell has it, with its links unresolved. The path gives the project its name, and is in
 * the hash of each service with a relative bind mount.
 */
export function logicalDirectory({ cwd, env: { PWD } }: Pick<Cli, "cwd" | "env">): string {
  return PWD?.startsWith("/") && existsSync(PWD) && realpathSync(PWD) === cwd ? resolve(PWD) : cwd
}

/** Hides an option that only old scripts use. It is still accepted. */
export const hidden = <A>(flag: Flag<A>): Flag<A> => ({ ...flag, hidden: true })

export const timeoutFlag = { timeout: { ...int("Specify a shutdown timeout in seconds"), short: "t" } }
export const waitFlags = {
  wait: bool("Wait for services to be running|healthy. Implies detached mode."),
  "wait-timeout": int("Maximum duration in seconds to wait for the project to be running|healthy"),
}
export const orphansFlag = { "remove-orphans": bool("Remove containers for services not defined in the Compose file") }

/** `--remove-orphans` if it was given, else COMPOSE_REMOVE_ORPHANS. */
export const removesOrphans = ({ env }: OpenProject, { flags, changed }: Input<typeof orphansFlag>): boolean =>
  changed.has("remove-orphans") ? flags["remove-orphans"] : isTrue(env.COMPOSE_REMOVE_ORPHANS)

/** Throws CliError for the first pair of options that are both on. */
export function refuseTogether<F extends object>(
  flags: F,
  pairs: ReadonlyArray<readonly [keyof F & string, keyof F & string]>,
): void {
  for (const [one, other] of pairs)
    if (flags[one] && flags[other]) throw new CliError(`--${one} and --${other} are incompatible`)
}

/** Asks a question; the end of the input is a no. */
async function ask(cli: Cli, question: string): Promise<boolean> {
  cli.out(cli.console?.isTerminal ? `? ${question} (y/N) ` : question)
  const answer = (cli.console ? await readLine(cli.console.open(false)) : String(await cli.stdin(0))).trim()
  return isTrue(answer) || answer.toLowerCase() === "yes"
}

/** Reads one line, and leaves the rest for the next question, or for a container. */
function readLine(input: ReturnType<NonNullable<Cli["console"]>["open"]>): Promise<string> {
  if (input.readableEnded) return Promise.resolve("")
  return new Promise((resolve) => {
    const take = (chunk: Buffer = Buffer.alloc(0)): void => {
      const end = chunk.indexOf("\n") + 1 || chunk.length
      input.off("data", take).off("end", take).pause()
      if (end < chunk.length) input.unshift(chunk.subarray(end))
      resolve(String(chunk.subarray(0, end)))
    }
    input.on("data", take).on("end", take).resume()
  })
}
