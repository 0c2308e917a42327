import { type Instant, type Millis, minutes } from "../../core/instant.ts"
import type { Random } from "../../core/random.ts"
import type { LoadOrder } from "./load-order.ts"
import type { NodeInfo, Spread } from "./node-info.ts"
import type { Pipeline } from "./pipeline.ts"

/**
 * Order of nodes for tasks of one kind: fewest recent failures, if there are many; then fewest tasks of the service;
 * then fewest tasks; then the first to reach that number. Callers must reserve a task's resources before taking the
 * next node. Source: swarmkit manager/scheduler/scheduler.go scheduleTaskGroup.
 */
export interface Ranking {
  next(): NodeInfo | undefined
}

/** Input of a ranking. */
export interface RankingContext {
  readonly pipeline: Pipeline
  readonly spread: Spread
  readonly avoided: ReadonlyMap<NodeInfo, number> | undefined
}

/**
 * Ranks a given set of nodes by levels: every node with the fewest tasks of the service gets one before any gets a
 * second. A round keeps the order of nodes, so nothing is sorted twice.
 */
class LevelRanking implements Ranking {
  readonly #pipeline: Pipeline
  readonly #waiting = new Map<number, Array<NodeInfo>>()
  #levels: Array<number>
  #level = -1
  #round: ReadonlyArray<NodeInfo> = []
  #at = 0
  #next: Array<NodeInfo> = []

  constructor({ pipeline, spread }: RankingContext, nodes: Iterable<NodeInfo>) {
    this.#pipeline = pipeline
    for (const info of nodes) {
      if (!pipeline.isEligible(info)) continue
      const level = spread.get(info) ?? 0
      const there = this.#waiting.get(level)
      if (there) there.push(info)
      else this.#waiting.set(level, [info])
    }
    for (const infos of this.#waiting.values()) infos.sort((a, b) => a.tasks - b.tasks)
    this.#levels = [...this.#waiting.keys()].sort((a, b) => b - a)
  }

  next(): NodeInfo | undefined {
    for (;;) {
      while (this.#at < this.#round.length) {
        const info = this.#round[this.#at++]
        if (!info || !this.#pipeline.hasCapacity(info)) continue
        this.#next.push(info)
        return info
      }
      if (!this.#nextRound()) return undefined
    }
  }

  #nextRound(): boolean {
    const level = this.#next.length > 0 ? this.#level + 1 : this.#levels.at(-1)
    if (level === undefined) return false
    const joining = this.#levels.at(-1) === level ? (this.#waiting.get(level) ?? []) : []
    if (joining.length > 0) this.#levels.pop()
    this.#round = merge(this.#next, joining)
    this.#level = level
    this.#at = 0
    this.#next = []
    return true
  }
}

/** Merges two lists of nodes that are each sorted by their number of tasks. */
function merge(a: ReadonlyArray<NodeInfo>, b: ReadonlyArray<NodeInfo>): ReadonlyArray<NodeInfo> {
  if (a.length === 0) return b
  if (b.length === 0) return a
  const merged: Array<NodeInfo> = []
  let i = 0
  let j = 0
  for (;;) {
    const [x, y] = [a[i], b[j]]
    if (x === undefined) return [...merged, ...b.slice(j)]
    if (y === undefined) return [...merged, ...a.slice(i)]
    if (y.tasks < x.tasks) {
      merged.push(y)
      j++
    } else {
      merged.push(x)
      i++
    }
  }
}

/**
 * Simulates the order in which swarmkit visits its nodes, where the first of equal nodes wins. Go iterates over a map
 * from a random one of at least eight places, and skips the empty ones. So of three nodes, the first wins three ties in
 * four. Which node is first differs between swarms.
 */
export function inMapOrder(present: ReadonlyArray<NodeInfo>, random: Random): ReadonlyArray<NodeInfo> {
  const nodes = present.toSorted((a, b) => (a.id < b.id ? -1 : 1))
  const start = random.int(Math.max(8, nodes.length))
  return [...nodes.slice(start), ...nodes.slice(0, start)]
}

/** Ranks nodes with many recent failures after all others. */
export class AvoidingRanking implements Ranking {
  readonly #rankings: Array<Ranking>

  constructor(context: RankingContext, nodes: Iterable<NodeInfo>) {
    const { avoided } = context
    if (!avoided) {
      this.#rankings = [new LevelRanking(context, nodes)]
      return
    }
    const byFailures = new Map<number, Array<NodeInfo>>()
    for (const info of nodes) {
      const failures = avoided.get(info) ?? 0
      byFailures.set(failures, [...(byFailures.get(failures) ?? []), info])
    }
    this.#rankings = [...byFailures].sort(([a], [b]) => a - b).map(([, infos]) => new LevelRanking(context, infos))
  }

  next(): NodeInfo | undefined {
    for (const ranking of this.#rankings) {
      const info = ranking.next()
      if (info) return info
    }
    return undefined
  }
}

/** Ranks all nodes of the cluster. As long as some have no task of the service, it visits only the nodes it returns. */
export class ClusterRanking implements Ranking {
  readonly #context: RankingContext
  readonly #order: LoadOrder
  #walk: NodeInfo | undefined
  #rest: Ranking | undefined

  constructor(context: RankingContext, order: LoadOrder) {
    this.#context = context
    this.#order = order
    this.#walk = order.first()
  }

  next(): NodeInfo | undefined {
    const { pipeline, spread, avoided } = this.#context
    while (this.#walk) {
      const info = this.#walk
      // Advance before the node gets its task, which moves it in the order.
      this.#walk = this.#order.following(info)
      if (!spread.has(info) && !avoided?.has(info) && pipeline.passes(info)) return info
    }
    this.#rest ??= new AvoidingRanking(this.#context, this.#others())
    return this.#rest.next()
  }

  *#others(): Iterable<NodeInfo> {
    const { spread, avoided } = this.#context
    for (const info of spread.keys()) if (info.isOpen) yield info
    for (const info of avoided?.keys() ?? []) if (info.isOpen && !spread.has(info)) yield info
  }
}

/** How long a failure counts against a node. */
const memory: Millis = minutes(5)

/** The number of recent failures of a spec from which a node is avoided for it. */
const many = 5

/** Recent task failures by node and spec. A new spec starts with none. */
export class Failures {
  readonly #bySpec = new Map<string, Map<NodeInfo, ReadonlyArray<Instant>>>()

  /** Records a failure. `isLasting` means that the task would fail there again, so the node is avoided at once. */
  note(specId: string, info: NodeInfo, at: Instant, isLasting = false): void {
    const nodes = this.#bySpec.get(specId) ?? new Map<NodeInfo, ReadonlyArray<Instant>>()
    this.#bySpec.set(specId, nodes)
    nodes.set(info, [...recent(nodes.get(info), at), ...Array<Instant>(isLasting ? many : 1).fill(at)])
  }

  forget(specId: string): void {
    this.#bySpec.delete(specId)
  }

  /** The nodes that are avoided for the spec, with how often it failed there; undefined when there are none. */
  avoided(specId: string, now: Instant): ReadonlyMap<NodeInfo, number> | undefined {
    const nodes = this.#bySpec.get(specId)
    if (!nodes) return undefined
    const avoided = new Map<NodeInfo, number>()
    for (const [info, times] of nodes) {
      const still = recent(times, now)
      if (still.length === 0) nodes.delete(info)
      else nodes.set(info, still)
      if (still.length >= many) avoided.set(info, still.length)
    }
    if (nodes.size === 0) this.#bySpec.delete(specId)
    return avoided.size > 0 ? avoided : undefined
  }
}

const recent = (times: ReadonlyArray<Instant> = [], now: Instant): ReadonlyArray<Instant> =>
  times.filter((at) => at > now - memory)

/** Compares two lists of criteria, of which the first difference decides. */
export const compareRanks = (a: ReadonlyArray<number>, b: ReadonlyArray<number>): number =>
  a.map((value, i) => value - (b[i] ?? 0)).find((difference) => difference !== 0) ?? 0
