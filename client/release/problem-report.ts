import { shownLine, shownText } from "../../core/shown-text.ts"
import { evidenceOf, type Problem, remediesOf } from "../../nodes/protocol/problem.ts"
import type { Caller } from "../caller.ts"
import { quoteLog, readQuotes } from "../problems/last-lines.ts"

export const indented = (lines: ReadonlyArray<string>): string => lines.map((line) => `  ${shownLine(line)}\n`).join("")

/** The lines below a problem's cause: its evidence, the end of its task's log, and what to do. */
export async function bodyOf(caller: Pick<Caller, "engine">, problem: Problem): Promise<string> {
  const news = problem.Witnesses ? await readQuotes(caller.engine, problem) : {}
  return (
    indented(evidenceOf({ ...problem, ...news })) +
    (await logOf(caller, problem.CrashedTask)) +
    indented(remediesOf(problem))
  )
}

/** The end of a task's log, as quoted lines. */
export async function logOf(caller: Pick<Caller, "engine">, taskId: string | undefined): Promise<string> {
  if (taskId === undefined) return ""
  const lines = (await quoteLog(caller.engine, taskId))?.Lines ?? ["(no logs)"]
  return (lines.length === 0 ? ["(no output)"] : lines).map((line) => `  | ${shownText(line)}\n`).join("")
}
