import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import { findTarget, translateComposeName } from "../../client/tasks/find-target.ts"
import { text } from "../args/flag.ts"
import { timestamp } from "../args/timestamp.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { logFlags } from "../logs/flags.ts"
import { printLogs } from "../logs/print.ts"
import { type LogTarget, printTaskLogs, serviceTarget, taskTarget } from "../logs/task-logs.ts"

export const command = define({
  usage: "[OPTIONS] CONTAINER|SERVICE[.SLOT]|TASK",
  arity: exactly(1),
  flags: {
    ...logFlags,
    until: text('Show logs before a timestamp (e.g. "2013-01-02T13:23:37Z") or relative (e.g. "42m" for 42 minutes)'),
  },
  examples: [
    ["drydock logs --follow --tail 20 CONTAINER", "Show the last 20 lines and follow the output"],
    ["drydock logs web", "Show the output of all tasks of the service web, on whichever nodes they run"],
  ],
  async run(cli, { flags, args: [name = ""] }) {
    const found = await findLogs(cli, name)
    if ("targets" in found) {
      if (flags.until) throw new CliError("--until works only for a container, not for a service or a task")
      const raw = found.targets.some(({ tty }) => tty)
      return printTaskLogs(cli, found.targets, {
        ...flags,
        raw,
        "no-resolve": false,
        "no-task-ids": false,
        "no-trunc": false,
      })
    }

    const { Id, Config } = found.container
    const query = {
      stdout: 1,
      stderr: 1,
      since: timestamp(flags.since, cli.now(), "since"),
      until: timestamp(flags.until, cli.now(), "until"),
      timestamps: flags.timestamps ? 1 : undefined,
      details: flags.details ? 1 : undefined,
      follow: flags.follow ? 1 : undefined,
      tail: flags.tail,
    }
    await printLogs(cli, { path: at("containers", Id, "/logs"), query, tty: Config?.Tty === true })
  },
})

type Found =
  | { readonly container: Awaited<ReturnType<typeof api.inspectContainer>> }
  | { readonly targets: ReadonlyArray<LogTarget> }

/** Finds whose logs a name means. A container comes first, and an unknown name gets docker's error. */
async function findLogs(cli: Cli, name: string): Promise<Found> {
  try {
    return { container: await api.inspectContainer(cli.engine, name) }
  } catch (error) {
    if (!(error instanceof CliError && isNotFound(error))) throw error
    const targets = await findInSwarm(cli, name)
    if (targets.length > 0) return { targets }
    error.message += await findHint(cli.engine, name, "service")
    throw error
  }
}

/** Finds the services or tasks with a name. Unlike `exec`, it also finds a service whose tasks have all crashed. */
async function findInSwarm({ engine }: Cli, name: string): Promise<ReadonlyArray<LogTarget>> {
  const orNone = (error: unknown): undefined => {
    if (!(error instanceof CliError)) throw error
  }
  const service = await api.inspectService(engine, name).catch(orNone)
  if (service?.Spec.Name === name) return [serviceTarget(name, service.Spec)]

  const target = await findTarget(engine, name).catch(orNone)
  if (target?.type === "tasks") return target.tasks.map(taskTarget)

  const own = await translateComposeName(engine, name)
  const stopped = own === undefined ? undefined : await api.inspectService(engine, own).catch(orNone)
  return stopped ? [serviceTarget(stopped.Spec.Name, stopped.Spec)] : []
}
