import { at } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { Task } from "../../client/types.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { FlagValues } from "../args/flag.ts"
import { timestamp } from "../args/timestamp.ts"
import type { Cli } from "../cli.ts"
import type { taskLogFlags } from "./flags.ts"
import { type LogSource, printAllLogs } from "./print.ts"
import { taskLines } from "./task-lines.ts"

/** A service or a task. */
export interface LogTarget {
  readonly path: string
  readonly tty: boolean
  /** The number of digits of the target's highest slot. */
  readonly digits: number
}

export const serviceTarget = (name: string, { Mode, TaskTemplate }: ServiceSpec): LogTarget => ({
  path: at("services", name, "/logs"),
  tty: TaskTemplate.ContainerSpec?.TTY === true,
  digits: String(Mode?.Replicated?.Replicas ?? 1).length,
})

export const taskTarget = ({ ID, Spec, Slot }: Task): LogTarget => ({
  path: at("tasks", ID, "/logs"),
  tty: Spec.ContainerSpec?.TTY === true,
  digits: String(Slot ?? 0).length,
})

/** Prints the logs of one target after the other or, with --follow, of all at once. */
export async function printTaskLogs(
  cli: Cli,
  targets: ReadonlyArray<LogTarget>,
  flags: FlagValues<typeof taskLogFlags>,
  findNew?: (signal: AbortSignal) => Promise<ReadonlyArray<LogTarget>>,
): Promise<void> {
  if (targets.some(({ tty }) => tty) && !flags.raw) throw new CliError("tty service logs only supported with --raw")
  const query = {
    stdout: 1,
    stderr: 1,
    since: timestamp(flags.since, cli.now(), "since"),
    timestamps: flags.timestamps ? 1 : undefined,
    // The prefix needs the details too, because they name each line's task.
    details: flags.details || !flags.raw ? 1 : undefined,
    follow: flags.follow ? 1 : undefined,
  }
  const sourcesOf = (found: ReadonlyArray<LogTarget>, tail: string): ReadonlyArray<LogSource> =>
    found.map(({ path, tty, digits }) => ({
      path,
      query: { ...query, tail },
      tty,
      ...(!flags.raw && { format: taskLines(cli, { ...flags, digits }) }),
    }))

  // All lines of a new target were written after the command began, so --tail drops none.
  const findSources = findNew && (async (signal: AbortSignal) => sourcesOf(await findNew(signal), "all"))
  await printAllLogs(cli, sourcesOf(targets, flags.tail), flags.follow, findSources)
}
