import type { Instant } from "../../core/instant.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"
import type { Ranking } from "./ranking.ts"
import type { Request } from "./request.ts"

/** Whether a node's heartbeat is overdue. Only the leader knows: the store shows such a node as ready. */
export type IsOverdue = (now: Instant, nodeId: string) => boolean

/**
 * Ranks overdue nodes only once no other node has room, whatever the placement preferences say. Nodes that fail together
 * are declared down over several seconds, and the tasks of the first would otherwise go to the rest.
 */
export function overdueLast(
  request: Request,
  isOverdue: (info: NodeInfo) => boolean,
  rank: (pipeline: Pipeline) => Ranking,
): Ranking {
  let hasSkipped = false
  const skips = (info: NodeInfo): boolean => {
    const skipped = isOverdue(info)
    hasSkipped ||= skipped
    return skipped
  }
  let ranking = rank(new Pipeline(request, skips))

  return {
    next: () => {
      const info = ranking.next()
      if (info !== undefined || !hasSkipped) return info
      hasSkipped = false
      ranking = rank(new Pipeline(request))
      return ranking.next()
    },
  }
}
