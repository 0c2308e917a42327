import type { Task } from "../../core/model/task.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { writesToHost } from "../data/holdings.ts"
import { nodeWithFolder } from "../data/whereabouts.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { hasPlainVolume } from "../volumes/claims.ts"
import { awaitsSurvey, preferredNodes } from "../volumes/preference.ts"
import { nodeMatches } from "./constraint.ts"
import type { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"

/**
 * The node with a task's data, if it can take the task. "wait": it may be able to in a moment. Undefined: the task is
 * placed like any other. Earlier failures on the node do not count, because a crash is no reason to leave the data.
 */
export function nodeWithData(
  reader: Reader,
  nodes: NodeIndex,
  task: Task,
  chosen: ReadonlyMap<string, string>,
): NodeInfo | "wait" | undefined {
  if (awaitsSurvey(reader, task)) return "wait"
  const own = [nodeWithFolder(reader, task), task.Inherited?.NodeID].filter((nodeId) => nodeId !== undefined)
  const preferred = [...preferredNodes(reader, task, chosen), ...own.map((nodeId) => ({ nodeId, isShared: false }))]
  for (const { nodeId, isShared } of preferred) {
    const info = nodes.get(nodeId)
    const node = info?.node
    if (info === undefined || node?.Spec.Availability !== "active" || node.Status.State === "down") continue
    if (isShared && hasOtherReplica(reader, info, task)) continue
    const request = nodes.requestOf(reader, task)
    if (new Pipeline(request).passes(info)) return info
    if (!nodeMatches(request.constraints, node)) continue
    // After an election or a restart, a node is soon either ready or down.
    if (node.Status.State !== "ready" || isBeingFreed(reader, nodeId)) return "wait"
  }
  return undefined
}

/** The task before this one in its slot, if its node has pulled this one's image. */
export function pullerFor(reader: Reader, task: Task): Task | undefined {
  if (task.SpecVersion.Index === 1) return undefined
  const others = reader.find("tasks", "slot", slotKey(task)).filter(({ ID }) => ID !== task.ID)
  const image = specOf(reader, task)?.ContainerSpec?.Image
  return others.find((other) => {
    const { Prefetch, Status } = other
    const hasPulled = Status.Prefetched?.Revision === Prefetch?.Revision && !Status.Prefetched?.Failure
    return Prefetch?.Image === image && hasPulled && mayBeAlive(other)
  })
}

/** The old task was stopped because this node has the new image. Another node may not be able to pull it. */
export function nodeWithImage(reader: Reader, nodes: NodeIndex, task: Task): NodeInfo | undefined {
  const info = nodes.get(pullerFor(reader, task)?.NodeID ?? "")
  const request = nodes.requestOf(reader, task)
  if (!info?.node || request.preferences.length > 0 || hasOtherReplica(reader, info, task)) return undefined
  return new Pipeline(request).passes(info) ? info : undefined
}

function hasOtherReplica(reader: Reader, info: NodeInfo, task: Task): boolean {
  const own = reader
    .find("tasks", "slot", slotKey(task))
    .filter((other) => other.NodeID === info.id && isDesiredRunning(other) && mayBeAlive(other))
  return info.tasksOf(task.ServiceID) > own.length
}

/** A task's predecessor holds its reservations and host ports until it has stopped. */
const isBeingFreed = (reader: Reader, nodeId: string): boolean =>
  reader
    .find("tasks", "node", nodeId)
    .filter((task) => mayBeAlive(task) && !isDesiredRunning(task))
    .some((task) => hasPlainVolume(specOf(reader, task)) || writesToHost(specOf(reader, task)))
