import { at } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import type { FlagValues } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import type { logFlags } from "../../logs/flags.ts"
import { type LogTarget, printTaskLogs, serviceTarget } from "../../logs/task-logs.ts"
import { withParts } from "../../written.ts"
import { chosenServices, type Deployed } from "./find.ts"
import { newestFirst, tasksOf } from "./tasks.ts"

interface LogOptions extends Omit<FlagValues<typeof logFlags>, "details"> {
  readonly index: number | undefined
  readonly "no-log-prefix": boolean
}

export async function printDeployedLogs(
  cli: Cli,
  deployed: Deployed,
  keys: ReadonlyArray<string>,
  options: LogOptions,
): Promise<void> {
  const targets: Array<LogTarget> = []
  for (const service of chosenServices(deployed, keys)) {
    const target = serviceTarget(service.ID, service.Spec)
    if (!options.index) {
      targets.push(target)
      continue
    }
    const tasks = (await tasksOf(cli, service)).filter(
      ({ Slot, Status }) => Slot === options.index && Status.ContainerStatus,
    )
    if (tasks.length === 0) throw new CliError(`service "${keys[0]}" is not running container #${options.index}`)
    targets.push(
      ...tasks
        .sort(newestFirst)
        .reverse()
        .map(({ ID }) => ({ ...target, path: at("tasks", ID, "/logs") })),
    )
  }

  // As under docker compose, both streams of a container go to standard output. Strings are the command's own messages,
  // and stay on stderr.
  const merged = withParts(cli, {
    err: (data: string | Uint8Array) => (typeof data === "string" ? cli.err(data) : cli.out(data)),
  })
  const style = { ...options, details: false, "no-resolve": false, "no-task-ids": true, "no-trunc": false }
  await Promise.all([
    printTaskLogs(
      merged,
      targets.filter(({ tty }) => !tty),
      { ...style, raw: options["no-log-prefix"] },
    ),
    printTaskLogs(
      merged,
      targets.filter(({ tty }) => tty),
      { ...style, raw: true },
    ),
  ])
}
