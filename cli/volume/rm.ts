import { at } from "../../client/engine-client.ts"
import { forEach } from "../../client/errors.ts"
import { bool } from "../args/flag.ts"
import { atLeast, command as define } from "../command.ts"

export const command = define({
  usage: "[OPTIONS] VOLUME [VOLUME...]",
  arity: atLeast(1),
  flags: { force: bool("Force the removal of one or more volumes", { short: "f" }) },
  examples: [["drydock volume rm data", "Remove an unused volume"]],
  run: (cli, { flags, args }) =>
    forEach(args, async (name) => {
      await cli.engine.delete(at("volumes", name), { query: { force: flags.force ? 1 : undefined } })
      cli.out(`${name}\n`)
    }),
})
