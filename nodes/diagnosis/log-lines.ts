import type { TaskSpec } from "../../core/model/task-spec.ts"
import { failureWithDetail, withoutSecrets } from "../agent/failure.ts"

/** Lines that are read from the end of a log. Most of them may be a stack trace. */
export const logLinesRead_max = 200

const lines_max = 10

/** A client cannot read a task's secrets, so it could not remove them. */
export const mayShowLog = (spec: TaskSpec): boolean => !spec.ContainerSpec?.Secrets?.length

/** Node, Java and .NET print the error above its stack trace, which would fill all the lines. */
const withShortTraces = (log: string): string =>
  log.replace(/^(([ \t]+)at .*\r?\n)(?:[ \t]+at .*\r?\n){2,}(?=\s*\S)/gm, "$1$2...\n")

// biome-ignore lint/suspicious/noControlCharactersInRegex: that is what colours begin with
const withoutColours = (log: string): string => log.replace(/\x1b\[[\d;]*m/g, "")

/** The end of a task's log, without passwords. */
export const lastLinesOf = (log: string, spec: TaskSpec): ReadonlyArray<string> =>
  withShortTraces(withoutSecrets(withoutColours(log), { spec }))
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")
    .slice(-lines_max)

/** The last of those lines that says something: no part of a stack trace, and not the version that Node prints below one. */
export function tellingLine(lines: ReadonlyArray<string>): string | undefined {
  const line = lines.findLast((text) => !/^(\s|[}\]]+$|Node\.js v\d)/.test(text)) ?? lines.at(-1)
  return line && failureWithDetail("exit", line, undefined).Detail
}
