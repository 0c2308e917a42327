// Finds the fewest replicas without data that have to leave a node, so that a replica with data fits there.

import type { Instant } from "../../core/instant.ts"
import { modeOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import { isLeaving, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { hasDataOnNodes } from "../data/moves.ts"
import { isKeptFrom, pinOf } from "../data/whereabouts.ts"
import { companionsOf } from "../groups/graph.ts"
import { isPaused } from "../orchestrator/update/status.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import type { NodeFacts } from "./node-facts.ts"
import type { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { isBounded, Pipeline } from "./pipeline.ts"
import { nextRequestOf, type Request } from "./request.ts"

/** A task that could leave its node. */
interface Evictable {
  readonly task: Task
  readonly request: Request
  /** What its replacement would need. A task keeps an earlier spec if only the placement has changed. */
  readonly next: Request
}

/** A task to evict, and the node that has capacity for its replacement. */
export interface Eviction extends Evictable {
  readonly to: NodeInfo
}

interface Search {
  readonly reader: Reader
  readonly now: Instant
  readonly facts: NodeFacts
  /** An index of only the crowded node, with the tasks that would stay. */
  readonly staying: NodeIndex
}

/** The most choices that one search tries. Bounds cut nearly all of them, unless the other nodes are almost full. */
const steps_max = 20_000

/** Whether a rolling update may replace a service's tasks by ones on other nodes, which leaves nothing behind. */
export const isFreeToMove = (reader: Reader, service: Service): boolean =>
  modeOf(service.Spec) === "replicated" &&
  !isPaused(service) &&
  !hasDataOnNodes(reader, service) &&
  !reader.find("tasks", "service", service.ID).some((task) => pinOf(reader, task)) &&
  companionsOf(reader, service).length === 0

/**
 * Whether a service's tasks may be evicted. A service that is never restarted runs only once, like a job, so it may
 * not.
 */
const mayBeEvicted = (reader: Reader, service: Service): boolean =>
  service.Spec.TaskTemplate.RestartPolicy?.Condition !== "none" && !service.Hold && isFreeToMove(reader, service)

/** Whether a task still has its capacity, but an update is about to replace it on another node. */
export function isAboutToLeave(reader: Reader, task: Task): boolean {
  const service = task.MakesWay && isDesiredRunning(task) ? reader.get("services", task.ServiceID) : undefined
  return service !== undefined && !isPaused(service)
}

/** Whether a task is being evicted, and still holds capacity on its node. */
export const isEvicted = (reader: Reader, task: Task): boolean =>
  task.MakesWay !== undefined && mayBeAlive(task) && (!isDesiredRunning(task) || isAboutToLeave(reader, task))

/** The tasks that have to leave the node so that `wanted` fits, or undefined if no choice of them would do. */
export function* findEvictions(
  search: Search,
  nodeId: string,
  wanted: Request,
): Work<ReadonlyArray<Eviction> | undefined> {
  const { reader, staying } = search
  const info = staying.get(nodeId)
  if (info === undefined) return undefined
  const pipeline = new Pipeline(wanted)
  const holdsPort = ({ request }: Evictable): boolean =>
    request.hostPorts.some((port) => wanted.hostPorts.includes(port))
  const candidates = (yield* evictableOn(search, nodeId)).sort(
    (a, b) =>
      Number(holdsPort(b)) - Number(holdsPort(a)) ||
      b.request.memoryBytes - a.request.memoryBytes ||
      b.request.nanoCpus - a.request.nanoCpus ||
      a.request.specId.localeCompare(b.request.specId, "en"),
  )
  const budget = { steps: steps_max }

  function mayBeEnough(rest: ReadonlyArray<Evictable>, count: number, { freeMemoryBytes, freeNanoCpus }: NodeInfo) {
    const most = (key: "memoryBytes" | "nanoCpus"): number =>
      count * Math.max(0, ...rest.map((one) => one.request[key]))
    return (
      wanted.memoryBytes <= freeMemoryBytes + most("memoryBytes") && wanted.nanoCpus <= freeNanoCpus + most("nanoCpus")
    )
  }

  /** Adds `count` of the `rest` to the chosen tasks, in each way that could be enough. */
  function* choose(
    home: NodeInfo,
    chosen: ReadonlyArray<Evictable>,
    rest: ReadonlyArray<Evictable>,
    count: number,
  ): Work<ReadonlyArray<Eviction> | undefined> {
    yield rest.length
    if (--budget.steps < 0 || !mayBeEnough(rest, count, home)) return undefined
    if (count === 0) return pipeline.hasCapacity(home) ? yield* findNodesFor(search, nodeId, chosen, budget) : undefined

    for (const [at, candidate] of rest.entries()) {
      // Tasks with the same request are interchangeable, so only one of them is tried in this position.
      if (candidate.request === rest[at - 1]?.request) continue
      staying.updateReservation(reader, candidate.task.ID, undefined)
      const found = yield* choose(home, [...chosen, candidate], rest.slice(at + 1), count - 1)
      staying.updateReservation(reader, candidate.task.ID, candidate.task)
      if (found || holdsPort(candidate)) return found
    }
    return undefined
  }

  for (let count = 1; count <= candidates.length; count++) {
    const found = yield* choose(info, [], candidates, count)
    if (found) return found
  }
  return undefined
}

/** The tasks on a node that take up capacity, and could each go to some other node. */
function* evictableOn(search: Search, nodeId: string): Work<Array<Evictable>> {
  const { reader, facts, staying } = search
  const candidates: Array<Evictable> = []
  const verdicts = new Map<Request, Request | false>()
  for (const task of reader.find("tasks", "node", nodeId)) {
    yield
    const service = reader.get("services", task.ServiceID)
    if (!service || !mayBeAlive(task) || isLeaving(task) || !staying.hasReservation(task.ID)) continue
    const request = facts.nodes.requestOf(reader, task)
    const next =
      verdicts.get(request) ?? (isBounded(request) && mayBeEvicted(reader, service) && nextRequestOf(reader, service))
    const mayLeave = next && (verdicts.has(request) || placesFor(search, nodeId, { task, request, next }).length > 0)
    verdicts.set(request, mayLeave && next)
    if (mayLeave) candidates.push({ task, request, next })
  }
  return candidates
}

/** The other nodes that have capacity for a task, the scheduler's choice first. */
function placesFor(
  { reader, now, facts }: Search,
  nodeId: string,
  { task, next: request }: Evictable,
): ReadonlyArray<NodeInfo> {
  const pipeline = new Pipeline(request)
  const passing = [...facts.nodes.present()].filter(
    (info) => info.id !== nodeId && pipeline.passes(info) && !isKeptFrom(reader, task, info.id),
  )
  const best = facts.ranking(now, { ...request, preferences: [] }, passing).next()
  return best ? [best, ...passing.filter((info) => info !== best)] : []
}

/** Finds nodes on which all these tasks fit at the same time. */
function* findNodesFor(
  search: Search,
  nodeId: string,
  [candidate, ...others]: ReadonlyArray<Evictable>,
  budget: { steps: number },
): Work<ReadonlyArray<Eviction> | undefined> {
  if (candidate === undefined) return []
  const { nodes } = search.facts
  const key = `trial ${candidate.task.ID}`
  for (const to of placesFor(search, nodeId, candidate)) {
    yield nodes.capacity
    if (--budget.steps < 0) return undefined
    nodes.assign(key, to, candidate.next, to.chooseGeneric(candidate.next.generic))
    const rest = yield* findNodesFor(search, nodeId, others, budget)
    nodes.updateReservation(search.reader, key, undefined)
    if (rest) return [{ ...candidate, to }, ...rest]
  }
  return undefined
}
