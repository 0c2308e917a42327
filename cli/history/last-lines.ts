import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { Task } from "../../client/types.ts"
import { failureWithDetail } from "../../nodes/agent/failure.ts"
import type { WhyStatement } from "../../nodes/protocol/history.ts"
import type { Cli } from "../cli.ts"

const lines_max = 10
const linesRead_max = 200

/** Node, Java and .NET print the error above its stack trace, which would fill all the lines. */
const withShortTraces = (log: string): string =>
  log.replace(/^(([ \t]+)at .*\r?\n)(?:[ \t]+at .*\r?\n){2,}(?=\s*\S)/gm, "$1$2...\n")

/** The header of a log frame: stream, three zeros and length. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: that is what frames begin with
const withoutFrames = (body: string): string => body.replace(/[\0-\x02]\0\0\0[\s\S]{4}/g, "")

/** Undefined if the log cannot be read. */
export async function lastLogLines(cli: Cli, task: Task): Promise<ReadonlyArray<string> | undefined> {
  try {
    const query = { stdout: 1, stderr: 1, tail: linesRead_max }
    const body = await api.getUnknown(cli.engine, at("tasks", task.ID, "/logs"), { query })
    return withShortTraces(withoutFrames(body === undefined ? "" : String(body)))
      .split("\n")
      .filter((line) => line.trim() !== "")
      .slice(-lines_max)
  } catch (error) {
    if (error instanceof CliError) return undefined
    throw error
  }
}

/** A statement, followed by the last log line of the crash that it names, without passwords. */
export async function withLastLine(cli: Cli, statement: WhyStatement): Promise<ReadonlyArray<WhyStatement>> {
  if (statement.CrashedTask === undefined) return [statement]
  const [task] = await api.listTasks(cli.engine, { filters: [["id", statement.CrashedTask]] })
  const line = task && (await lastLogLines(cli, task))?.at(-1)
  if (task === undefined || line === undefined) return [statement]
  // A client cannot read secrets, so it could not remove them.
  const What = task.Spec.ContainerSpec?.Secrets?.length
    ? `the log of the crash may contain secrets; to read it: drydock service logs ${task.ID}`
    : `last log line before the crash: ${failureWithDetail("exit", line, { spec: task.Spec }).Detail}`
  return [statement, { What, Level: "warning", Depth: 1 }]
}
