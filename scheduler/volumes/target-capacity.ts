// Predicts the capacity of each node after the moves of volumes, and plans the evictions that a move needs.

import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { scan, type Work } from "../../core/work.ts"
import { detailOf } from "../explain/details.ts"
import { findEvictions, isEvicted } from "../placement/eviction.ts"
import { NodeIndex } from "../placement/node-index.ts"
import type { NodeInfo } from "../placement/node-info.ts"
import { Pipeline } from "../placement/pipeline.ts"
import { Placer } from "../placement/placer.ts"
import { nextRequestOf, type Request } from "../placement/request.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"

/** A task that a node does not have yet, but is going to get. */
interface PlannedTask {
  readonly info: NodeInfo
  readonly request: Request
}

/** What one move changes: the keys of its planned tasks, and the tasks that it evicts. */
interface Plan {
  readonly keys: Array<string>
  readonly evicted: Array<Task>
}

/**
 * The nodes as they will be once all moves and evictions have ended. It writes nothing: the scheduler evicts the
 * replicas, by the same search, when the move has begun (placement/reserved-capacity.ts).
 */
export class TargetCapacity {
  readonly #reader: Reader
  readonly #placer = new Placer()
  readonly #planned = new Map<string, PlannedTask>()
  /** The plan of each move, by the name of its first volume. */
  readonly #plans = new Map<string, Plan>()

  constructor(reader: Reader) {
    this.#reader = reader
  }

  get nodes(): NodeIndex {
    return this.#placer.nodes
  }

  /** Reads the nodes and their tasks. A replica that is being evicted counts on the node that was found for it. */
  *load(): Work<void> {
    const reader = this.#reader
    yield* this.#placer.scanAll(reader)
    yield* scan(reader.all("tasks"), (task) => {
      if (!isEvicted(reader, task)) return
      this.nodes.updateReservation(reader, task.ID, undefined)
      const info = this.nodes.get(task.MakesWay?.To ?? "")
      const service = reader.get("services", task.ServiceID)
      const isReplaced = reader.find("tasks", "slot", slotKey(task)).some((one) => one !== task && mayBeAlive(one))
      if (info && service && !isReplaced) this.#add(`evicted ${task.ID}`, info, nextRequestOf(reader, service))
    })
  }

  /** Reserves free capacity on a node for the tasks of a move. Returns why that is not possible. */
  reserve(move: string, info: NodeInfo, requests: ReadonlyArray<Request>): string | undefined {
    const plan = this.#begin(move)
    for (const [index, request] of requests.entries()) {
      const failed = new Pipeline(request).verdicts(info).find(({ passes }) => !passes)
      if (failed) {
        const refusal = detailOf(failed.filter.name, request, info)
        this.release(move)
        return refusal
      }
      plan.keys.push(this.#add(`move ${move} ${index}`, info, request))
    }
    return undefined
  }

  /**
   * Reserves capacity that replicas without data have to give up. Returns how many of them are evicted, or undefined if
   * no choice of them frees enough.
   */
  *reserveByEviction(move: string, info: NodeInfo, requests: ReadonlyArray<Request>): Work<number | undefined> {
    const reader = this.#reader
    const plan = this.#begin(move)
    for (const [index, request] of requests.entries()) {
      const pipeline = new Pipeline(request)
      // The time only matters for recent failures of tasks, of which this placer knows none.
      const search = { reader, now: 0, facts: this.#placer, staying: this.#indexOf(info) }
      const fits = pipeline.hasCapacity(search.staying.get(info.id) ?? info)
      const evictions = pipeline.isEligible(info) && (fits ? [] : yield* findEvictions(search, info.id, request))
      if (!evictions) {
        this.release(move)
        return undefined
      }
      for (const { task, to, next } of evictions) {
        this.nodes.updateReservation(reader, task.ID, undefined)
        plan.evicted.push(task)
        plan.keys.push(this.#add(`evicted ${task.ID}`, to, next))
      }
      plan.keys.push(this.#add(`move ${move} ${index}`, info, request))
    }
    return plan.evicted.length
  }

  /** Takes back what has been reserved and evicted for a move. */
  release(move: string): void {
    const { keys = [], evicted = [] } = this.#plans.get(move) ?? {}
    this.#plans.delete(move)
    for (const key of keys) {
      this.nodes.updateReservation(this.#reader, key, undefined)
      this.#planned.delete(key)
    }
    for (const task of evicted) this.nodes.updateReservation(this.#reader, task.ID, task)
  }

  #begin(move: string): Plan {
    this.release(move)
    const plan: Plan = { keys: [], evicted: [] }
    this.#plans.set(move, plan)
    return plan
  }

  #add(key: string, info: NodeInfo, request: Request): string {
    assign(this.nodes, key, info, request)
    this.#planned.set(key, { info, request })
    return key
  }

  /** An index of only this node, with the tasks that stay on it and those that are going to come. */
  #indexOf({ id, node }: NodeInfo): NodeIndex {
    const index = new NodeIndex()
    if (node) index.putNode(node)
    for (const task of this.#reader.find("tasks", "node", id))
      if (isDesiredRunning(task) && this.nodes.hasReservation(task.ID))
        index.updateReservation(this.#reader, task.ID, task)
    const own = index.get(id)
    for (const [key, { info, request }] of this.#planned) if (own && info.id === id) assign(index, key, own, request)
    return index
  }
}

const assign = (nodes: NodeIndex, key: string, info: NodeInfo, request: Request): void =>
  nodes.assign(key, info, request, request.generic.length > 0 ? info.chooseGeneric(request.generic) : undefined)
