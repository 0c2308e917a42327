import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { forEach } from "../errors.ts"

export const command = define({
  usage: "SECRET [SECRET...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock secret rm db_password", "Remove an unused secret"]],
  run: (cli, { args }) =>
    forEach(args, async (name) => {
      await cli.engine.delete(at("secrets", name))
      cli.out(`${name}\n`)
    }),
})
