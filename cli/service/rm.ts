import { at } from "../../client/engine-client.ts"
import { forEach } from "../../client/errors.ts"
import { atLeast, command as define } from "../command.ts"

export const command = define({
  usage: "SERVICE [SERVICE...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock service rm web cache", "Remove two services"]],
  run: (cli, { args }) =>
    forEach(args, async (name) => {
      await cli.engine.delete(at("services", name))
      cli.out(`${name}\n`)
    }),
})
