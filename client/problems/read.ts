import type { Problem } from "../../nodes/protocol/problem.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { Engine } from "../engine-client.ts"
import { readQuotes } from "./last-lines.ts"

/** How many problems' logs are read. Root causes come first. */
const quoted_max = 20

/** The problems of a status, with the lines of the logs that they refer to. Without a quorum, no log can be read. */
export function readProblems(engine: Engine, status: ClusterStatus): Promise<ReadonlyArray<Problem>> {
  const count = quorumOf(status).problem === undefined ? quoted_max : 0
  const read = async (problem: Problem, index: number): Promise<Problem> =>
    index < count ? { ...problem, ...(await readQuotes(engine, problem)) } : problem
  return Promise.all(status.problems.map(read))
}
