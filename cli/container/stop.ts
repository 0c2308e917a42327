import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { forEachName } from "./for-each-name.ts"
import { stopFlags, stopQuery } from "./stop-flags.ts"

export const command = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: stopFlags,
  examples: [["drydock stop --timeout 2 CONTAINER", "Stop a container, and kill it after two seconds"]],
  async run(cli, { flags, args }) {
    const query = stopQuery(cli, flags)
    await forEachName(cli, args, (name) => cli.engine.post(at("containers", name, "/stop"), { query }))
  },
})
