import { type Filter, filters } from "./filters.ts"
import type { NodeInfo } from "./node-info.ts"
import type { Request } from "./request.ts"

/** The filters that apply to one kind of task. */
export class Pipeline {
  readonly request: Request
  readonly #filters: ReadonlyArray<Filter>
  readonly #fixed: ReadonlyArray<Filter>
  readonly #dynamic: ReadonlyArray<Filter>
  readonly #skips: ((info: NodeInfo) => boolean) | undefined

  /** `skips` returns true for nodes that must not be chosen, although they pass the filters. */
  constructor(request: Request, skips?: (info: NodeInfo) => boolean) {
    this.#skips = skips
    this.request = request
    this.#filters = filters.filter((filter) => filter.applies(request))
    this.#fixed = this.#filters.filter((filter) => !filter.varies)
    this.#dynamic = this.#filters.filter((filter) => filter.varies)
  }

  passes(info: NodeInfo): boolean {
    return this.isEligible(info) && this.hasCapacity(info)
  }

  /** Whether the node passes the filters that do not depend on its tasks. */
  isEligible(info: NodeInfo): boolean {
    for (const filter of this.#fixed) if (!filter.check(this.request, info)) return false
    return !this.#skips?.(info)
  }

  /** Whether an eligible node has capacity for one more such task. */
  hasCapacity(info: NodeInfo): boolean {
    for (const filter of this.#dynamic) if (!filter.check(this.request, info)) return false
    return true
  }

  /** The first filter that the node fails, as its position among all filters from 1 on, or 0 if it passes. */
  verdict(info: NodeInfo): number {
    const failed = this.#filters.find((filter) => !filter.check(this.request, info))
    return failed ? filters.indexOf(failed) + 1 : 0
  }

  /** Every filter that concerns such tasks, with whether the node passes it. */
  verdicts(info: NodeInfo): ReadonlyArray<{ readonly filter: Filter; readonly passes: boolean }> {
    return this.#filters.map((filter) => ({ filter, passes: filter.check(this.request, info) }))
  }
}

/** Whether a node can run out of capacity for such tasks: they reserve resources or host ports, or have a limit per node. */
export const isBounded = (request: Request): boolean =>
  filters.some((filter) => filter.varies && filter.applies(request))

/** Whether the task could run on the node, if that were ready and empty. */
export const suits = (info: NodeInfo | undefined, request: Request): boolean =>
  info !== undefined &&
  filters.every(
    (filter) => filter.varies || filter.name === "ready" || !filter.applies(request) || filter.check(request, info),
  )

/**
 * Swarm's explanation for pending tasks, from the number of nodes that failed each filter, the highest first. Empty if
 * none failed.
 */
export const explained = (counts: ReadonlyArray<number>): string =>
  filters
    .map((filter, i) => ({ filter, count: counts[i + 1] ?? 0 }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
    .map(({ filter, count }) => filter.explain(count))
    .join("; ")
