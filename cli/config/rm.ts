import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { forEach } from "../errors.ts"

export const command = define({
  usage: "CONFIG [CONFIG...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock config rm nginx_conf", "Remove an unused config"]],
  run: (cli, { args }) =>
    forEach(args, async (name) => {
      await cli.engine.delete(at("configs", name))
      cli.out(`${name}\n`)
    }),
})
