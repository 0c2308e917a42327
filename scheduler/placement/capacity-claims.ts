/*
 * Finds the replicas that need capacity on one particular node, and do not hold it yet. Such a need is a claim. The
 * first row that applies decides.
 *
 * | the replica                        | claims capacity on                           | may evict others  |
 * |------------------------------------|----------------------------------------------|-------------------|
 * | is being evicted                   | the node that was found for it               | no                |
 * | has volumes that are moving        | their target                                 | `isForcedToMove`  |
 * | must run where its data is         | that node, also for the spec of its update   | yes               |
 * | prefers the node with its data     | that node                                    | `needsItsNode`    |
 * | has volumes without a home so far  | the node that it would get now               | no                |
 *
 * Jobs and global services have no claims.
 */

import type { Instant } from "../../core/instant.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import { each, type Work } from "../../core/work.ts"
import { dataFoldersIn } from "../data/holdings.ts"
import { conflictsByNode, localServerOf } from "../data/local-servers.ts"
import { lastNodeOf } from "../data/past-tasks.ts"
import {
  isForcedToMove,
  isKeptFrom,
  mayHaveWhereabouts,
  moveTargetOf,
  nextNodeOf,
  requiredNodeOf,
  requiredVolumes,
  tasksOfMoves,
} from "../data/whereabouts.ts"
import { mountingSpec, runsAlone } from "../folders/rules.ts"
import { isPaused, isUnderWay } from "../orchestrator/update/status.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import type { NodeFacts } from "./node-facts.ts"
import type { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { isBounded, suits } from "./pipeline.ts"
import { nextRequestOf, type Request } from "./request.ts"
import { hasOtherReplica, preferredPlaces } from "./returning.ts"

export interface CapacityClaim {
  readonly task: Task
  readonly info: NodeInfo
  readonly request: Request
  /** Set if the capacity is for the task's replacement, which its update waits to create. */
  readonly isAsked?: boolean
  /** Set if replicas without data may be evicted for this claim. */
  readonly mayEvict?: boolean
  /**
   * Set if the replica's volumes are moving to this node. The result is not written to its task, because that field
   * describes the present home.
   */
  readonly isMoveTarget?: boolean
  /** Set if the replica has no node of its own, and is to go to this one. */
  readonly isPromised?: boolean
}

/**
 * The node that was found for an evicted replica. It is recorded in the evicted task, and also applies to that task's
 * replacement.
 */
export function promisedNodeOf(reader: Reader, task: Task): string | undefined {
  if (mayBeAlive(task) || typeof task.Cause !== "object" || task.Cause.Type !== "rebalance") return task.MakesWay?.To
  return reader.find("tasks", "slot", slotKey(task)).find((other) => other.MakesWay && mayBeAlive(other))?.MakesWay?.To
}

/** Whether the running update of a task's service waits to learn whether there is capacity for its replacement. */
export const hasRequestedCapacity = (service: Service, { Room }: Task): boolean =>
  Room?.For === service.SpecVersion.Index && isUnderWay(service)

/** Whether a task, or the replacement that its update asks for, cannot get capacity on the node with its data. */
export const lacksCapacity = (service: Service, task: Task): boolean =>
  task.Room?.Answer === "lacking" &&
  isDesiredRunning(task) &&
  (task.Room.For === undefined ? !mayBeAlive(task) : hasRequestedCapacity(service, task))

/**
 * A quick test of whether a task may have a claim. It misses tasks whose volumes are moving, which `claimsAmong` finds
 * through those volumes.
 */
export function mayClaimCapacity(reader: Reader, nodes: NodeIndex, task: Task): boolean {
  if (task.Slot === undefined || task.JobIteration !== undefined) return false
  if (!isDesiredRunning(task) || isTerminal(task.Status.State)) return false
  if (task.Room?.For !== undefined || task.MakesWay) return true
  if (mayBeAlive(task) || !isBounded(nodes.requestOf(reader, task))) return false
  return mayHaveWhereabouts(reader, task) || promisedNodeOf(reader, task) !== undefined
}

/**
 * The claims, in the order in which they get capacity. Each is a function that finds the claim when it is called,
 * because the best node for a new volume depends on what has been reserved before.
 */
export function* claimsAmong(
  reader: Reader,
  now: Instant,
  facts: NodeFacts,
  taskIds: Iterable<string>,
): Work<ReadonlyArray<() => CapacityClaim | undefined>> {
  const bySlot = new Map<string, Task>()
  const moving = tasksOfMoves(reader).filter((task) => task.Slot !== undefined && task.JobIteration === undefined)
  yield* each([...moving, ...Array.from(taskIds, (id) => reader.get("tasks", id))], (task) => {
    if (task === undefined || !isDesiredRunning(task)) return
    // Once a task has a successor, the claim is that one's.
    const others = reader.find("tasks", "slot", slotKey(task)).filter((other) => other !== task)
    if (!(mayBeAlive(task) && others.some(isDesiredRunning))) bySlot.set(slotKey(task), task)
  })

  // A replica that restarts comes before one that has been waiting for capacity, or has yet to run.
  const turns = Array.from(bySlot.values(), (task) => ({ task, isBack: lastNodeOf(reader, task) !== undefined }))
  const rank = ({ task, isBack }: (typeof turns)[number]): number =>
    Number(task.Room?.For !== undefined) * 2 + Number(!isBack || task.Room?.Answer === "lacking")
  turns.sort((a, b) => rank(a) - rank(b) || createdAt(a.task) - createdAt(b.task))
  return turns.map((turn) => () => claimOf(reader, now, facts, turn.task))
}

function claimOf(reader: Reader, now: Instant, facts: NodeFacts, task: Task): CapacityClaim | undefined {
  const { nodes } = facts
  const service = reader.get("services", task.ServiceID)
  if (service === undefined) return undefined
  const isAsked = hasRequestedCapacity(service, task)
  // A task that has a node claims capacity only for its replacement.
  const isForNext = isAsked || (mayBeAlive(task) && !isPaused(service))
  const request = isForNext ? nextRequestOf(reader, service) : nodes.requestOf(reader, task)
  if (!isAsked && !isBounded(request)) return undefined

  function on(nodeId: string | undefined, fields: Partial<CapacityClaim> = {}): CapacityClaim | undefined {
    const info = nodes.get(nodeId ?? "")
    if (info?.node?.Status.State !== "ready" || !(isAsked || suits(info, request))) return undefined
    return isAsked || !conflictsByNode(reader, task).has(info.id) ? { task, info, request, ...fields } : undefined
  }

  const promised = promisedNodeOf(reader, task)
  if (promised !== undefined) return on(promised, { isPromised: true })
  const target = moveTargetOf(reader, task)
  if (target !== undefined) return on(target, { isMoveTarget: true, mayEvict: isForcedToMove(reader, task) })
  if (isAsked) return on(nextNodeOf(reader, task), { isAsked, mayEvict: true })
  if (mayBeAlive(task)) return undefined

  // A task with an error waits for something else than capacity, such as its disk.
  const isHeld = task.WaitsFor !== undefined && task.Status.Err !== undefined
  const mayStartOn = (nodeId: string): boolean =>
    !isHeld && reader.get("nodes", nodeId)?.Spec.Availability !== "drain" && !isKeptFrom(reader, task, nodeId)
  const required = requiredNodeOf(reader, task)
  if (required !== undefined) return on(required, { mayEvict: mayStartOn(required) })
  if (isHeld) return undefined
  if (task.NodeID !== undefined) return on(task.NodeID)

  const [preferred] = preferredPlaces(reader, task)
  const info = nodes.get(preferred?.nodeId ?? "")
  if (info?.isOpen && !(preferred?.isShared && hasOtherReplica(reader, info, task)))
    return on(info.id, { mayEvict: needsItsNode(reader, task) && mayStartOn(info.id) })
  const isNew = requiredVolumes(reader, task).length > 0
  return isNew ? on(facts.ranking(now, request).next()?.id, { isPromised: true }) : undefined
}

/** Whether a replica is a database, or the only one of a service that keeps data in a host folder. */
function needsItsNode(reader: Reader, task: Task): boolean {
  const spec = mountingSpec(reader, task)
  const keepsFiles = runsAlone(spec) && dataFoldersIn(spec?.TaskTemplate.ContainerSpec?.Mounts).length > 0
  return keepsFiles || localServerOf(reader, task) !== undefined
}
