import type { Instant } from "../../core/instant.ts"
import type { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import type { Failures, Ranking } from "./ranking.ts"
import type { Request } from "./request.ts"

/** What the placer knows of the nodes. */
export interface NodeFacts {
  readonly nodes: NodeIndex
  readonly failures: Failures
  ranking(now: Instant, request: Request, passing?: ReadonlyArray<NodeInfo>): Ranking
}
