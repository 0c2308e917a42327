import * as api from "../client/api/index.ts"
import { withNodeIds } from "../client/node-reference.ts"
import { inspectFormat } from "./args/flag.ts"
import { atLeast, command as define, exactly, noArgs } from "./command.ts"
import { inspectAll } from "./format/inspect.ts"
import { taskLogFlags } from "./logs/flags.ts"
import { command as serviceLogs } from "./service/logs.ts"
import { printTasks, psFlags } from "./service/tasks.ts"

export const inspect = define({
  usage: "[OPTIONS] TASK [TASK...]",
  arity: atLeast(1),
  flags: { format: inspectFormat() },
  examples: [
    ["drydock task inspect TASK", "Show a task"],
    ["drydock task inspect --format '{{.Status.Err}}' TASK", "Show the error of a task"],
  ],
  run: (cli, { flags, args }) =>
    inspectAll(cli, args, { format: flags.format, type: "swarm.Task", raw: true }, (ref) =>
      api.inspectTask(cli.engine, ref),
    ),
})

export const logs = define({
  usage: "[OPTIONS] TASK",
  arity: exactly(1),
  flags: taskLogFlags,
  examples: [["drydock task logs --raw TASK", "Print a task's output without prefixes"]],
  run: (cli, input) => serviceLogs.run(cli, input),
})

export const ls = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: psFlags,
  examples: [
    ["drydock task ls --filter desired-state=running", "List all running tasks of the cluster"],
    ["drydock task ls --filter service=web --filter node=worker1", "List the tasks of a service on one node"],
  ],
  async run(cli, { flags }) {
    const filters = await withNodeIds(cli.engine, flags.filter)
    await printTasks(cli, await api.listTasks(cli.engine, { filters }), flags)
  },
})
