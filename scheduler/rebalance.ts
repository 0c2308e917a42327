import { Heap } from "../core/heap.ts"
import type { Instant } from "../core/instant.ts"
import type { Service } from "../core/model/service.ts"
import { isLeaving, type Task } from "../core/model/task.ts"
import type { Reader } from "../core/store/reader.ts"
import type { Transaction } from "../core/store/transaction.ts"
import type { Work } from "../core/work.ts"
import { isUnderWay } from "./orchestrator/update/status.ts"
import { isFreeToMove } from "./placement/eviction.ts"
import type { NodeInfo } from "./placement/node-info.ts"
import { Placer } from "./placement/placer.ts"
import type { Ranking } from "./placement/ranking.ts"
import type { Request } from "./placement/request.ts"

/** A task that should move. `to` is the expected node; the scheduler decides when it moves. */
export interface Move {
  readonly taskId: string
  readonly serviceId: string
  readonly from: string
  readonly to: string
}

/**
 * Moves that balance the tasks of replicated services, by service first and then overall. Each takes a task from the
 * busiest node, if the scheduler's choice for it would still have fewer tasks afterwards. A service is left alone if
 * its update is running or paused, if it has data on its nodes or pinned slots, or if it is in a group with others.
 */
export function* rebalancing(reader: Reader, now: Instant, most: number): Work<ReadonlyArray<Move>> {
  const placer = new Placer()
  yield* placer.scanAll(reader)
  const moves: Array<Move> = []
  for (const service of reader.all("services")) {
    if (moves.length >= most) break
    if (isUnderWay(service) || !isFreeToMove(reader, service)) continue
    yield* movesOf(reader, now, placer, service, most, moves)
  }
  return moves
}

function* movesOf(
  reader: Reader,
  now: Instant,
  placer: Placer,
  service: Service,
  most: number,
  moves: Array<Move>,
): Work<void> {
  const loaded = new Loaded(placer, service.ID, reader.find("tasks", "service", service.ID).filter(mayMove))
  let places: Places | undefined
  while (moves.length < most) {
    yield
    const task = loaded.take()
    const from = placer.nodes.get(task?.NodeID ?? "")
    if (!task || !from) return
    const before = { service: from.tasksOf(service.ID), all: from.tasks }
    const request = placer.nodes.requestOf(reader, task)
    placer.take(reader, task.ID, undefined)
    let to = places?.request === request ? places.ranking.next() : undefined
    // A ranking does not notice that nodes lose tasks. So it is rebuilt when the counts differ by at most one, or with
    // placement preferences, which count by branches.
    if (!to || to.tasksOf(service.ID) + 1 >= before.service || request.preferences.length > 0) {
      places = { request, ranking: placer.ranking(now, request) }
      to = places.ranking.next()
    }
    if (!to || !isBetter(to, service.ID, before)) {
      placer.take(reader, task.ID, task)
      return
    }
    placer.nodes.assign(task.ID, to, request, task.GenericResources)
    moves.push({ taskId: task.ID, serviceId: service.ID, from: from.id, to: to.id })
    loaded.changed(from)
    loaded.changed(to)
  }
}

const mayMove = (task: Task): boolean =>
  task.Status.State === "running" && task.DesiredState === "running" && !isLeaving(task)

/** The ranking of nodes for tasks of one kind. */
interface Places {
  readonly request: Request
  readonly ranking: Ranking
}

/**
 * A node with tasks that may move: its number of tasks of the service and in all, and the index of its first movable
 * task.
 */
interface Load {
  readonly info: NodeInfo
  readonly service: number
  readonly all: number
  readonly first: number
}

/**
 * The tasks of a service that may move, from the busiest node first: by its tasks of the service, and then by all its
 * tasks. Call `changed` when a node's numbers change.
 */
class Loaded {
  readonly #serviceId: string
  /** The tasks by node. `at` is a task's index in the constructor's list. The lowest is last, so `pop` takes it. */
  readonly #tasks = new Map<NodeInfo, Array<{ readonly at: number; readonly task: Task }>>()
  readonly #heap = new Heap<Load>(
    (a, b) =>
      b.service < a.service || (b.service === a.service && (b.all < a.all || (b.all === a.all && a.first < b.first))),
  )

  constructor(placer: Placer, serviceId: string, tasks: ReadonlyArray<Task>) {
    this.#serviceId = serviceId
    for (let at = tasks.length - 1; at >= 0; at--) {
      const task = tasks[at]
      const info = placer.nodes.get(task?.NodeID ?? "")
      if (!task || !info) continue
      const there = this.#tasks.get(info)
      if (there) there.push({ at, task })
      else this.#tasks.set(info, [{ at, task }])
    }
    for (const info of this.#tasks.keys()) this.changed(info)
  }

  /** Queues a node under its present numbers. Its entries under the old ones become void. */
  changed(info: NodeInfo): void {
    const load = this.#loadOf(info)
    if (load) this.#heap.push(load)
  }

  /** Removes and returns the next task. Its node is left out until `changed` is called for it. */
  take(): Task | undefined {
    for (let load = this.#heap.pop(); load; load = this.#heap.pop()) {
      const now = this.#loadOf(load.info)
      if (now && now.service === load.service && now.all === load.all && now.first === load.first)
        return this.#tasks.get(load.info)?.pop()?.task
    }
    return undefined
  }

  #loadOf(info: NodeInfo): Load | undefined {
    const first = this.#tasks.get(info)?.at(-1)?.at
    return first === undefined ? undefined : { info, service: info.tasksOf(this.#serviceId), all: info.tasks, first }
  }
}

function isBetter(
  to: NodeInfo,
  serviceId: string,
  before: { readonly service: number; readonly all: number },
): boolean {
  const there = to.tasksOf(serviceId) + 1
  return there < before.service || (there === before.service && to.tasks + 1 < before.all)
}

/** Starts the moves as rolling updates of their services, which respect update order and parallelism. */
export function execute(tx: Transaction, moves: ReadonlyArray<Move>): void {
  for (const { taskId } of moves) {
    const task = tx.get("tasks", taskId)
    if (task) tx.update("tasks", { ...task, Moving: true })
  }
}
