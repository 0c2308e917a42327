// Keeps tasks that are not bound to a protected volume off the copies that they must not start on.

import { serverOfService } from "../../core/model/data/servers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { type Binding, bindingOf } from "./binding.ts"
import { claimsOfTask } from "./claims.ts"
import { hostOf, isBeforeStop } from "./records.ts"
import { type LiveUser, liveUsers, serversAmong } from "./users.ts"

/**
 * The nodes on which a task must not start, by ID, each with the reason. A single task gets no copy that a move has left
 * behind, and a database that runs apart from the home gets only its own. Replicas that take any node's copy stay out of
 * the way of a move.
 */
export function barredNodes(reader: Reader, task: Task): ReadonlyMap<string, string> {
  const barred = new Map<string, string>()
  for (const { name, label, isShared, isWritable } of claimsOfTask(reader, task)) {
    const record = reader.get("volumes", name)
    if (!record?.Fixed || label === "per-node") continue
    const binding = bindingOf(reader, record)
    if (!binding.isImplied) continue
    const { Home, Copies, Move } = record

    for (const { Node } of isShared ? [] : Copies.filter(({ Kind }) => Kind === "kept")) {
      const fact = `waiting for volume ${name} on ${hostOf(reader, Home)}, because the copy on ${hostOf(reader, Node)} is outdated`
      barred.set(Node, `${fact}; to use that copy, give the service the label ${volumeLabel}=per-node`)
    }
    const own = isShared || !isWritable ? undefined : nodeOfDatabaseApart(reader, record, binding, task)
    if (own !== undefined) {
      const fact = `waiting for the database's own copy of volume ${name} on ${hostOf(reader, own)}`
      const reason = `${fact}; to start without that data, give the service the label ${volumeLabel}=per-node`
      for (const { ID } of reader.all("nodes")) if (ID !== own) barred.set(ID, reason)
    }
    if (!isWritable || Move?.To === undefined || Move.State === "waiting") continue
    const reason = `waiting for volume ${name} to move from ${hostOf(reader, Move.From)} to ${hostOf(reader, Move.To)}`
    for (const nodeId of isBeforeStop(Move) ? [Move.To] : [Move.From, Move.To]) barred.set(nodeId, reason)
  }
  return barred
}

/** The node on which the task's database has its data, if that is another copy of the volume than the home's. */
function nodeOfDatabaseApart(reader: Reader, record: VolumeRecord, { bound }: Binding, task: Task): string | undefined {
  const isOfTask = ({ service }: LiveUser): boolean => service.ID === task.ServiceID
  if (bound.some(isOfTask)) return undefined
  const [server] = serversAmong(liveUsers(reader, record).filter(isOfTask))
  return server?.user.HasRun && serverOfService(server.service.Spec)?.isCertain ? server.user.Node : undefined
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
