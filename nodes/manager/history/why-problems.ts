import type { WhyStatement } from "../../protocol/history.ts"
import { detailsOf, type Problem } from "../../protocol/problem.ts"
import { detail } from "./why-task.ts"

export const problemStatements = (problems: ReadonlyArray<Problem>): ReadonlyArray<WhyStatement> =>
  problems.flatMap(
    (problem): ReadonlyArray<WhyStatement> => [
      { What: problem.Cause, Level: "warning", Depth: 0, Problem: problem.ID },
      ...detailsOf(problem).map((What) => detail({ What, Level: "info" })),
    ],
  )
