import type { Instant } from "../../core/instant.ts"
import { networksLabel } from "../../core/model/node.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"
import type { Ranking } from "./ranking.ts"
import type { Request } from "./request.ts"

/** Whether a node's heartbeat is overdue. Only the leader knows: the store shows such a node as ready. */
export type IsOverdue = (now: Instant, nodeId: string) => boolean

/** Whether a task on this node could not reach its peers on other hosts. */
const lacksOverlay = ({ needsOverlay }: Request, { node }: NodeInfo): boolean =>
  needsOverlay && node?.Description.Engine.Labels?.[networksLabel] === "host"

/** A node's penalty for being overdue or lacking overlay networks, or 0 if neither applies. */
export const penaltyOf = (request: Request, info: NodeInfo, isOverdue: boolean): number =>
  Number(isOverdue) + 2 * Number(lacksOverlay(request, info))

/**
 * Wraps a ranking so that two kinds of node are used only once no other has capacity, whatever the placement preferences
 * say: first overdue nodes, and then those without overlay networks. Nodes that fail together are declared down over
 * several seconds, and the tasks of the first would otherwise go to the rest.
 */
export function withPenalties(
  request: Request,
  isOverdue: (info: NodeInfo) => boolean,
  rank: (pipeline: Pipeline) => Ranking,
): Ranking {
  let allowed = 0
  let hasSkipped = false
  const pipeline = new Pipeline(request, (info) => {
    const penalty = penaltyOf(request, info, isOverdue(info))
    hasSkipped ||= penalty > allowed
    return penalty > allowed
  })
  let ranking = rank(pipeline)

  const next = (): NodeInfo | undefined => {
    const info = ranking.next()
    if (info !== undefined || !hasSkipped) return info
    allowed++
    hasSkipped = false
    ranking = rank(pipeline)
    return next()
  }
  return { next }
}
