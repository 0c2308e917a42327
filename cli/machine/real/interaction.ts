import { createInterface } from "node:readline"
import { CliError, isCliError } from "../../../client/errors.ts"
import { poll } from "../../../client/poll.ts"
import type { SavedServer } from "../../../client/servers/metadata.ts"
import { Server } from "../../../client/servers/server.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Cli, Console } from "../../cli.ts"
import { confirmed } from "../../confirm.ts"
import { readHidden } from "../../swarm/unlock.ts"

export const logIn = (cli: Cli, destination: Pick<SavedServer, "name" | "ssh">): Promise<Server> =>
  Server.logIn(destination, () => {
    if (cli.console?.isTerminal) return readHidden(cli, `Password for sudo on ${destination.name}: `)
    throw new CliError(`${destination.name}: sudo needs a password. Run this in a terminal, or log in as root`)
  })

/** The start of a command for the user, which reaches this cluster whatever the shell has selected. */
export const drydockAt = (context: string): string => `drydock --context ${shellWord(context)}`

/** Asks a question whose default is yes. Unlike `confirmed`, it leaves the terminal open for the next one. */
export async function accepts(cli: Cli, terminal: Console, question: string): Promise<boolean> {
  cli.out(`${question} [Y/n] `)
  const lines = createInterface({ input: terminal.open(false), terminal: false })
  const { value, done } = await lines[Symbol.asyncIterator]().next()
  lines.close()
  if (done) throw new CliError("cancelled")
  return /^(y|yes)?$/i.test(value.trim())
}

export interface Step {
  readonly title: string
  run(): Promise<unknown>
}

/** Shows the steps, asks on a terminal, and runs them until one fails. Nothing can read standard input afterwards. */
export async function carryOut(cli: Cli, steps: ReadonlyArray<Step>, yes: boolean): Promise<void> {
  const plan = steps.map(({ title }, index) => `  ${index + 1}. ${title}`).join("\n")
  if (yes || !cli.console?.isTerminal) cli.out(`${plan}\n`)
  else if (!(await confirmed(cli, plan))) throw new CliError("cancelled")

  for (const [index, step] of steps.entries()) {
    cli.out(`[${index + 1}/${steps.length}] ${step.title}\n`)
    try {
      await step.run()
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      throw new CliError(`${error.message}\nStopped at step ${index + 1}. Fix the cause, and run this command again.`)
    }
  }
}

const wait_ms = 120_000

/** Repeats `attempt` until it throws no CliError. It gives up after `wait_ms`. */
export async function retry<A>(cli: Cli, attempt: () => Promise<A>): Promise<A> {
  const look = async () => ({ result: await attempt() })
  return (await poll(cli, look, { every_ms: 500, isLost: isCliError, silence_ms: wait_ms })).result
}
