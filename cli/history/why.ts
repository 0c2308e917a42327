import { ifAnswered, ResponseError } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import { shownLine } from "../../core/shown-text.ts"
import { problemLines } from "../../nodes/protocol/problem.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { withShortImagesIf } from "../format/short-images.ts"
import { askWhy } from "./ask-why.ts"
import { jsonText, statementLine } from "./format.ts"

export const command = define({
  usage: "[OPTIONS] STACK|SERVICE|TASK|NODE",
  arity: exactly(1),
  flags: { json: bool("Print the statements as JSON") },
  examples: [
    ["drydock why shop", "Show a stack's last release, and what is wrong with its services"],
    ["drydock why web", "Show why the tasks of a service were started, restarted or moved"],
    ["drydock why web.2", "Follow one replica through its tasks"],
    ["drydock why worker1", "Show what happened to a node and its tasks"],
  ],
  async run(cli, { flags, args: [name = ""] }) {
    const why = await askWhy(cli.engine, name).catch(async (error: unknown) => {
      if (error instanceof ResponseError && error.status >= 500) await printProblems(cli)
      if (error instanceof ResponseError && error.status === 404)
        error.message += await findHint(cli.engine, name, "service", "stack", "node")
      throw error
    })
    if (flags.json) return cli.out(jsonText(why))
    const lines = why.Statements.map((one) => `${"  ".repeat(one.Depth)}${statementLine(one, cli.now())}\n`)
    cli.out(withShortImagesIf(cli.isTerminal, lines.join("")))
  },
})

/** The history needs a quorum. The status does not, and says why there is none. */
async function printProblems(cli: Cli): Promise<void> {
  const { fetchStatus } = await import("../watch/fetch.ts")
  const { problemsIn } = await import("../../client/problems/listed.ts")
  const status = await ifAnswered(fetchStatus(cli.engine, cli.host))
  for (const line of status ? problemsIn(status).flatMap(problemLines) : []) cli.err(`${shownLine(line)}\n`)
}
