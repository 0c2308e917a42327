import * as api from "../../client/api/index.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { taskLogFlags } from "../logs/flags.ts"
import { type LogTarget, printTaskLogs, serviceTarget, taskTarget } from "../logs/task-logs.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE|TASK",
  arity: exactly(1),
  flags: taskLogFlags,
  examples: [
    ["drydock service logs --follow --tail 10 web", "Follow the logs of all tasks"],
    [
      "drydock service logs --since 5m --timestamps --no-trunc web",
      "Show the last five minutes with timestamps and full task IDs",
    ],
  ],
  async run(cli, { flags, args: [target = ""] }) {
    await printTaskLogs(cli, [await find(cli, target)], flags)
  },
})

async function find(cli: Cli, target: string): Promise<LogTarget> {
  try {
    const { Spec } = await api.inspectService(cli.engine, target)
    return serviceTarget(target, Spec)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
  try {
    return taskTarget(await api.inspectTask(cli.engine, target))
  } catch (error) {
    if (!isNotFound(error)) throw error
    throw new CliError(`no such task or service: ${target}${await findHint(cli.engine, target, "service")}`)
  }
}
