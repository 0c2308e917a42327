import { text } from "../args/flag.ts"
import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { forEachName } from "./for-each-name.ts"

export const command = define({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: { signal: text("Signal to send to the container", { short: "s" }) },
  examples: [
    ["drydock kill CONTAINER", "Kill a container; if it belongs to a service, its task is replaced"],
    ["drydock kill --signal HUP CONTAINER", "Send another signal than KILL"],
  ],
  run: (cli, { flags, args }) => {
    const query = { signal: flags.signal === "" ? undefined : flags.signal }
    return forEachName(cli, args, (name) => cli.engine.post(at("containers", name, "/kill"), { query }))
  },
})
