import { dockerSettings } from "../../client/compose/environment.ts"
import { CliError } from "../../client/errors.ts"
import type { ExecRequest } from "../../client/tasks/exec.ts"
import { findTarget } from "../../client/tasks/find-target.ts"
import { runInTask } from "../../client/tasks/task-exec.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { runOnConsole } from "./converse.ts"
import { checkTerminal, detachKeysFlag, type ProcessFlags, processFlags, processOf } from "./process-flags.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE[.SLOT]|TASK|CONTAINER COMMAND [ARG...]",
  arity: atLeast(2),
  interspersed: false,
  flags: { ...processFlags, ...detachKeysFlag },
  examples: [
    ["drydock exec -it web sh", "Open a shell in a task of the service web, on whichever node it runs"],
    ["drydock exec web.2 cat /etc/hosts", "Run a command in the task of slot 2"],
    ["drydock exec agent.worker1 df", "Run a command in the task on the node worker1"],
    ["drydock exec -i db psql -U postgres < dump.sql", "Give a command its standard input"],
  ],
  async run(cli, { flags, args: [name = "", ...Cmd] }) {
    const request = {
      ...processOf(flags, cli),
      Cmd,
      Privileged: flags.privileged,
      DetachKeys: flags["detach-keys"] || dockerSettings(cli).detachKeys,
    }
    const target = await findTarget(cli.engine, name)
    checkTerminal(cli, flags)
    const code =
      target.type === "container"
        ? await runOnConsole(cli, name, request, { detach: flags.detach, isInteractive: flags.interactive })
        : await runInTaskOnConsole(cli, target.tasks[0]?.ID ?? "", request, flags)
    if (code !== 0) throw new CliError("", code)
  },
})

/** Runs a command in a task with this command's terminal or pipes, and returns its exit code. */
export async function runInTaskOnConsole(
  cli: Cli,
  taskId: string,
  request: ExecRequest,
  { detach, interactive }: Pick<ProcessFlags, "detach" | "interactive">,
): Promise<number> {
  const { console } = cli
  const hasTerminal = request.Tty === true && !detach
  const input = interactive && !detach ? console?.open(hasTerminal) : undefined
  try {
    return await runInTask(cli, taskId, request, { detach, input, terminal: hasTerminal ? console : undefined })
  } finally {
    if (input) console?.close()
  }
}
