import { inspectFormat } from "../args/flag.ts"
import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { inspectAll } from "../format/inspect.ts"

export const command = define({
  usage: "[OPTIONS] TASK [TASK...]",
  arity: atLeast(1),
  flags: { format: inspectFormat() },
  examples: [
    ["drydock task inspect TASK", "Show a task"],
    ["drydock task inspect --format '{{.Status.Err}}' TASK", "Show the error of a task"],
  ],
  run: (cli, { flags, args }) =>
    inspectAll(cli, args, { format: flags.format, type: "swarm.Task", raw: true }, (ref) =>
      cli.engine.get(at("tasks", ref)),
    ),
})
