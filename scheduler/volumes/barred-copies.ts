// Keeps tasks that are not bound to a protected volume off the copies that they must not start on.

import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { soleSlotOf } from "../data/sole-server.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { nodeArgument } from "./advice.ts"
import { bindingOf } from "./binding.ts"
import { claimsOfTask } from "./claims.ts"
import { hostOf, isBeforeStop } from "./records.ts"
import { userOf } from "./starts.ts"
import type { LiveUser } from "./users.ts"

/**
 * The nodes on which a task must not start, by ID, each with the reason. A single task gets no copy that a move has left
 * behind, and a writer that runs apart from the home gets only its own. Replicas that take any node's copy stay out of
 * the way of a move.
 */
export function barredNodes(reader: Reader, task: Task): ReadonlyMap<string, string> {
  const barred = new Map<string, string>()
  for (const { name, label, isShared, isWritable } of claimsOfTask(reader, task)) {
    const record = reader.get("volumes", name)
    if (!record?.Fixed || label === "per-node" || !bindingOf(reader, record).isImplied) continue
    const { Home, Copies, Move } = record

    for (const { Node } of isShared ? [] : Copies.filter(({ Kind }) => Kind === "kept")) {
      const fact = `waiting for volume ${name} on ${hostOf(reader, Home)}, because the copy on ${hostOf(reader, Node)} is outdated`
      barred.set(Node, `${fact}; to use that copy, give the service the label ${volumeLabel}=per-node`)
    }
    if (!isWritable || Move?.To === undefined || Move.State === "waiting") continue
    const reason = `waiting for volume ${name} to move from ${hostOf(reader, Move.From)} to ${hostOf(reader, Move.To)}`
    for (const nodeId of isBeforeStop(Move) ? [Move.To] : [Move.From, Move.To]) barred.set(nodeId, reason)
  }

  for (const { record, nodeId } of ownCopiesOf(reader, task)) {
    const host = hostOf(reader, nodeId)
    const isUnowned = bindingOf(reader, record).owners.length === 0 && reader.get("nodes", nodeId)
    const reason = [
      `waiting for the service's own copy of volume ${record.ID} on ${host}`,
      ...(isUnowned
        ? [`to let it move with the service, run 'drydock volume use ${record.ID} ${nodeArgument(reader, nodeId)}'`]
        : []),
      `to start without that data, give the service the label ${volumeLabel}=per-node`,
    ].join("; ")
    for (const { ID } of reader.all("nodes")) if (ID !== nodeId) barred.set(ID, reason)
  }
  return barred
}

/** The volumes of which the task's service has a copy of its own, each with its node. Further replicas have none. */
export function ownCopiesOf(
  reader: Reader,
  task: Task,
): ReadonlyArray<{ readonly record: VolumeRecord; readonly nodeId: string }> {
  const service = reader.get("services", task.ServiceID)
  return claimsOfTask(reader, task).flatMap(({ name, label, isShared }) => {
    const record = reader.get("volumes", name)
    const nodeId = record?.Fixed && label !== "per-node" ? userOf(record, service)?.OwnCopy : undefined
    return record && nodeId && (!isShared || soleSlotOf(reader, service) === task.Slot) ? { record, nodeId } : []
  })
}

/** The tasks on a node of an owner's other replicas, which mount the volume's name without being bound to its home. */
export const furtherReplicasOn = (
  reader: Reader,
  { service, claim, slot }: LiveUser,
  nodeId: string,
): ReadonlyArray<Task> =>
  claim.isShared && slot !== undefined
    ? reader
        .find("tasks", "node", nodeId)
        .filter(
          (task) => task.ServiceID === service.ID && task.Slot !== slot && isDesiredRunning(task) && mayBeAlive(task),
        )
    : []
