import { Node } from "../../core/model/node.ts"
import { bool, inspectFormat } from "../args/flag.ts"
import { at } from "../client/engine-client.ts"
import { nodeReference } from "../client/node-reference.ts"
import { atLeast, command as define } from "../command.ts"
import { CliError } from "../errors.ts"
import { inspectAll, styleOf } from "../format/inspect.ts"

export const command = define({
  usage: "[OPTIONS] self|NODE [NODE...]",
  arity: atLeast(1),
  flags: { format: inspectFormat(), pretty: bool("Print the information in a human friendly format") },
  examples: [
    ["drydock node inspect --pretty worker1", "Show a readable summary"],
    ["drydock node inspect --format '{{.Spec.Availability}}' self", "Show the availability of the current node"],
  ],
  async run(cli, { flags, args }) {
    const get = async (ref: string) => cli.engine.get<Node>(at("nodes", await nodeReference(cli.engine, ref)))
    const format = flags.pretty ? "pretty" : flags.format
    if (format.startsWith("pretty") && format !== "pretty") {
      throw new CliError("cannot supply extra formatting options to the pretty template")
    }
    if (format !== "pretty") return inspectAll(cli, args, styleOf(Node, format), get)
    const { prettyNode } = await import("./pretty.ts")
    for (const ref of args) cli.out(`${prettyNode(await get(ref))}\n`)
  },
})
