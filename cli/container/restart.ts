import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { forEach } from "../errors.ts"
import { stopFlags, stopQuery } from "./stop-flags.ts"

export const command = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: stopFlags,
  examples: [["drydock restart CONTAINER", "Restart a container"]],
  async run(cli, { flags, args }) {
    const query = stopQuery(cli, flags)
    // One after another, as docker does it; stop, kill and rm go to all at once.
    await forEach(args, async (name) => {
      await cli.engine.post(at("containers", name, "/restart"), { query })
      cli.out(`${name}\n`)
    })
  },
})
