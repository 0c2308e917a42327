// Keeps tasks that are not bound to a protected volume off the copies that they must not start on.

import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { needsItsData } from "../../core/model/data/servers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { shellWord } from "../../core/shell-word.ts"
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
 * The nodes on which a task must not start, by ID, each with the reason.
 * - A single task must not start on the outdated copy that a move has left behind.
 * - A writer that has its own copy on another node than the home may start only there.
 * - No writer may start on the target of a move, or on its source during the last pass.
 */
export function barredNodes(reader: Reader, task: Task): ReadonlyMap<string, string> {
  const barred = new Map<string, string>()
  for (const { name, label, isShared, isWritable } of claimsOfTask(reader, task)) {
    const record = reader.get("volumes", name)
    if (!record?.Fixed || label === "per-node" || !bindingOf(reader, record).isImplied) continue
    const { Home, Copies, Move } = record

    for (const { Node } of isShared ? [] : Copies.filter(({ Kind }) => Kind === "kept")) {
      const fact = `waiting for volume ${name} on ${hostOf(reader, Home)}, because the copy on ${hostOf(reader, Node)} is outdated`
      const spec = reader.get("services", task.ServiceID)?.Spec
      const advice =
        spec && needsItsData(spec)
          ? `let its constraints allow ${hostOf(reader, Home)}, or mount another volume, which starts empty`
          : `to use that copy, give the service the label ${volumeLabel}=per-node`
      barred.set(Node, `${fact}; ${advice}`)
    }
    if (!isWritable || Move?.To === undefined || Move.State === "waiting") continue
    const reason = `waiting for volume ${name} to move from ${hostOf(reader, Move.From)} to ${hostOf(reader, Move.To)}`
    for (const nodeId of isBeforeStop(Move) ? [Move.To] : [Move.From, Move.To]) barred.set(nodeId, reason)
  }

  for (const copy of ownCopiesOf(reader, task)) {
    const reason = `waiting for ${ownCopyAdvice(reader, task, copy)}`
    for (const { ID } of reader.all("nodes")) if (ID !== copy.nodeId) barred.set(ID, reason)
  }
  return barred
}

/** A service's own copy of a volume, and the path at which it mounts it. */
interface OwnCopy {
  readonly record: VolumeRecord
  readonly nodeId: string
  readonly path: string
}

/**
 * A message that names a task's own copy, and says what the user can do. `volume` is another of the task's volumes,
 * whose home is on a different node.
 */
export function ownCopyAdvice(reader: Reader, task: Task, { record, nodeId, path }: OwnCopy, volume?: string): string {
  const node = reader.get("nodes", nodeId) && nodeArgument(reader, nodeId)
  const isUnowned = bindingOf(reader, record).owners.length === 0
  // The label without a path would end the protection of the service's other volumes too.
  const label = claimsOfTask(reader, task).length > 1 ? `${volumeLabel}.${path}` : volumeLabel
  const spec = reader.get("services", task.ServiceID)?.Spec
  // With that label, a database would start empty after every later failure too.
  const emptyStart =
    spec && isKnownDatabase(spec) ? "mount another volume" : `give the service the label ${label}=per-node`
  return [
    `the service's own copy of volume ${record.ID} on ${hostOf(reader, nodeId)}`,
    ...(node && volume ? [`to start there, run 'drydock volume move ${shellWord(volume)} ${shellWord(node)}'`] : []),
    ...(node && isUnowned
      ? [`to let it move with the service, run 'drydock volume use ${shellWord(record.ID)} ${shellWord(node)}'`]
      : []),
    `to start without that data, ${emptyStart}`,
  ].join("; ")
}

/** The volumes of which the task's service has a copy of its own, each with its node. Further replicas have none. */
export function ownCopiesOf(reader: Reader, task: Task): ReadonlyArray<OwnCopy> {
  const service = reader.get("services", task.ServiceID)
  return claimsOfTask(reader, task).flatMap(({ name, label, isShared, mount }) => {
    const record = reader.get("volumes", name)
    const nodeId = record?.Fixed && label !== "per-node" ? userOf(record, service)?.OwnCopy : undefined
    if (!record || !nodeId || (isShared && soleSlotOf(reader, service) !== task.Slot)) return []
    return { record, nodeId, path: useOf(mount).target }
  })
}

/**
 * The other replicas of an owner that run on this node. They mount a volume of the same name, but only the owner's slot
 * is bound to its home.
 */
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
