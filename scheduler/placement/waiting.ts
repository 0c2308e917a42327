import type { Task } from "../../core/model/task.ts"
import type { NodeInfo } from "./node-info.ts"
import { explained, type Pipeline } from "./pipeline.ts"
import type { Request } from "./request.ts"

/** Cached filter results of all nodes for one kind of task, so that only changed nodes are checked again. */
export class Verdicts {
  readonly #pipeline: Pipeline
  readonly #counts: Array<number> = []
  /** Each node's verdict, by its `order`. It is 0 for nodes that pass or do not exist. */
  #verdicts: Uint8Array

  constructor(pipeline: Pipeline, nodes: Iterable<NodeInfo>, capacity: number) {
    this.#pipeline = pipeline
    this.#verdicts = new Uint8Array(capacity)
    for (const info of nodes) this.check(info)
  }

  /** Checks a node again, and returns whether it passes now. */
  check(info: NodeInfo): boolean {
    const verdict = info.node ? this.#pipeline.verdict(info) : 0
    if (info.order >= this.#verdicts.length) this.#grow(info.order)
    const before = this.#verdicts[info.order] ?? 0
    if (before !== verdict) {
      if (before > 0) this.#counts[before] = (this.#counts[before] ?? 0) - 1
      if (verdict > 0) this.#counts[verdict] = (this.#counts[verdict] ?? 0) + 1
      this.#verdicts[info.order] = verdict
    }
    return verdict === 0 && info.node !== undefined
  }

  explain(): string {
    return explained(this.#counts)
  }

  #grow(order: number): void {
    const grown = new Uint8Array(Math.max(order + 1, this.#verdicts.length * 2))
    grown.set(this.#verdicts)
    this.#verdicts = grown
  }
}

/** Pending tasks with the same requirements. */
export interface Group {
  readonly request: Request
  readonly ids: Set<string>
  /** The nodes' verdicts at the group's last attempt; undefined while it has untried members. */
  verdicts: Verdicts | undefined
  /** The explanation that all members were given. */
  reason: string | undefined
}

/** Pending tasks, grouped by requirements or, if preassigned, by node. */
export class Waiting {
  readonly #groups = new Map<string, Group>()
  /** The request of each preassigned task, by node and task. */
  readonly #onNodes = new Map<string, Map<string, Request>>()
  /** Each task's group, or the ID of its node, for removing it again. */
  readonly #places = new Map<string, Group | string>()

  /** Adds a task, unless it is there already. Returns the group that it has joined, if any. */
  add(task: Task, request: Request): Group | undefined {
    if (this.#places.has(task.ID)) return undefined
    if (task.NodeID !== undefined) {
      const tasks = this.#onNodes.get(task.NodeID) ?? new Map<string, Request>()
      this.#onNodes.set(task.NodeID, tasks.set(task.ID, request))
      this.#places.set(task.ID, task.NodeID)
      return undefined
    }
    const group = this.#groups.get(request.specId) ?? {
      request,
      ids: new Set(),
      verdicts: undefined,
      reason: undefined,
    }
    this.#groups.set(request.specId, group)
    group.ids.add(task.ID)
    group.verdicts = undefined
    group.reason = undefined
    this.#places.set(task.ID, group)
    return group
  }

  remove(id: string): void {
    const place = this.#places.get(id)
    if (place === undefined) return
    this.#places.delete(id)
    if (typeof place === "string") {
      const tasks = this.#onNodes.get(place)
      tasks?.delete(id)
      if (tasks?.size === 0) this.#onNodes.delete(place)
      return
    }
    place.ids.delete(id)
    if (place.ids.size === 0) this.#groups.delete(place.request.specId)
  }

  /** Removes a group with all its tasks, which is cheaper than removing them one by one. */
  removeGroup(group: Group): void {
    this.#groups.delete(group.request.specId)
    if (this.#places.size === group.ids.size) this.#places.clear()
    else for (const id of group.ids) this.#places.delete(id)
    group.ids.clear()
  }

  /** How many tasks wait. */
  get size(): number {
    return this.#places.size
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0
  }

  /** The groups, oldest first. */
  groups(): Iterable<Group> {
    return this.#groups.values()
  }

  /** The nodes for which preassigned tasks wait. */
  nodeIds(): Iterable<string> {
    return this.#onNodes.keys()
  }

  onNode(nodeId: string): ReadonlyArray<readonly [taskId: string, request: Request]> {
    return [...(this.#onNodes.get(nodeId) ?? [])]
  }
}
