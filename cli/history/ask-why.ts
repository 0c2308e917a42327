import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { needing } from "../../client/missing-routes.ts"
import { quoteLog, readQuotes } from "../../client/problems/last-lines.ts"
import { quotesOfCrash } from "../../nodes/diagnosis/evidence.ts"
import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import { type Problem, quotedLines } from "../../nodes/protocol/problem.ts"

/** A manager's explanation, with the errors from the logs that it refers to. */
export async function askWhy(engine: Engine, name: string): Promise<Why> {
  const { Statements, Problems } = await needing("history", api.explainState(engine, name))

  const read = async (problem: Problem): Promise<Problem> => ({ ...problem, ...(await readQuotes(engine, problem)) })
  const quoted = Problems && (await Promise.all(Problems.map(read)))

  const linesOf = async ({ Problem, CrashedTask, State }: WhyStatement): Promise<ReadonlyArray<string>> => {
    if (Problem !== undefined) return quotedLines(quoted?.find(({ ID }) => ID === Problem) ?? {})
    // Skip a service's summary, whose problem already quotes the same crash, unless the manager is too old to report
    // problems.
    if (CrashedTask === undefined || (Problems && State)) return []
    return quotedLines(quotesOfCrash(await quoteLog(engine, CrashedTask)))
  }
  const withLines = async (statement: WhyStatement): Promise<ReadonlyArray<WhyStatement>> => [
    statement,
    ...(await linesOf(statement)).map((What) => ({ What, Level: "warning", Depth: 1 }) as const),
  ]
  return { Statements: (await Promise.all(Statements.map(withLines))).flat(), ...(quoted && { Problems: quoted }) }
}
