import * as api from "../../client/api/index.ts"
import { bool } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"
import { withShortImagesIf } from "../format/short-images.ts"
import { jsonText, statementLine } from "./format.ts"
import { withLastLine } from "./last-lines.ts"
import { needingHistory } from "./supported.ts"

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
    const { Statements } = await needingHistory(api.explainState(cli.engine, name))
    const why = { Statements: (await Promise.all(Statements.map((one) => withLastLine(cli, one)))).flat() }
    if (flags.json) return cli.out(jsonText(why))
    const lines = why.Statements.map((one) => `${"  ".repeat(one.Depth)}${statementLine(one, cli.now())}\n`)
    cli.out(withShortImagesIf(cli.isTerminal, lines.join("")))
  },
})
