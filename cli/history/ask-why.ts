import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { quoteLog } from "../../client/problems/last-lines.ts"
import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import { describeLastLine } from "../../nodes/protocol/problem.ts"
import { needingHistory } from "./supported.ts"

/** A manager's explanation, with the error from the log of each crash that it names. */
export async function askWhy(engine: Engine, name: string): Promise<Why> {
  const { Statements, Problems } = await needingHistory(api.explainState(engine, name))

  const taskOf = ({ Problem, CrashedTask, State }: WhyStatement): string | undefined => {
    if (Problem !== undefined) return Problems?.find(({ ID }) => ID === Problem)?.CrashedTask
    // A service's summary names the same crash as its problem, unless the manager is too old to know problems.
    return Problems && State ? undefined : CrashedTask
  }
  const tasks = [...new Set(Statements.flatMap((statement) => taskOf(statement) ?? []))]
  const lines = new Map(
    await Promise.all(tasks.map(async (task) => [task, (await quoteLog(engine, task))?.Line] as const)),
  )

  return {
    Statements: Statements.flatMap((statement): ReadonlyArray<WhyStatement> => {
      const line = lines.get(taskOf(statement) ?? "")
      return line ? [statement, { What: describeLastLine(line), Level: "warning", Depth: 1 }] : [statement]
    }),
    ...(Problems && {
      Problems: Problems.map((problem) => {
        const LastLine = lines.get(problem.CrashedTask ?? "")
        return LastLine ? { ...problem, LastLine } : problem
      }),
    }),
  }
}
