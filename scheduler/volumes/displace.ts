import { modeOf } from "../../core/model/defaults.ts"
import { type Cause, type Incident, isForVolume } from "../../core/model/history.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { Service } from "../../core/model/service.ts"
import { stateRank, type Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { onNode } from "../causes.ts"
import { overlapsAtHome } from "../data/sharing.ts"
import { isPaced } from "../drains/majority.ts"
import type { CycleInput } from "../loop.ts"
import { mayGetTask } from "../orchestrator/nodes.ts"
import { mayRestart } from "../orchestrator/restart-policy.ts"
import type { DelayedStarts } from "../orchestrator/starts.ts"
import { restartVersion } from "../orchestrator/update/prefetch.ts"
import { isPaused } from "../orchestrator/update/status.ts"
import {
  endTrafficOnDownNode,
  isDesiredRunning,
  isOfIteration,
  mayBeAlive,
  newTask,
  slotOrNodeOf,
  stopTask,
} from "../tasks.ts"
import { furtherReplicasOn } from "./barred-copies.ts"
import { bindingOf, homesOfGlobal, isKeptForMove } from "./binding.ts"
import { changeVolume, copyOn, isBeforeStop } from "./records.ts"
import { acceptsNode, isSpread, type LiveUser, liveUsers } from "./users.ts"

/**
 * Replaces the tasks of a volume that may not keep running where they are. The replacements wait for the volume's home.
 */
export function displaceTasks(turn: CycleInput, starts: DelayedStarts, record: VolumeRecord): void {
  if (record.Users.some(({ Returns }) => Returns)) returnTasks(turn, starts, record)
  const { Fixed, Import, LastImport, LastMove, Move } = record
  if (!Fixed && !Import) return
  const hasMoved = LastMove?.Result === "moved" && LastMove.EndedAt === turn.tx.timestamp
  if (hasMoved || (LastImport?.EndedAt === turn.tx.timestamp && !LastImport.Error)) remount(turn, starts, record)
  const { bound, isImplied } = bindingOf(turn.tx, record)
  for (const user of bound) {
    for (const task of user.tasks) {
      // Implied protection must not restart services unasked. So a task that runs elsewhere is left alone, unless its
      // service has run at the home before.
      if (isImplied && !user.user.AtHome && task.NodeID !== record.Home) continue
      const cause = hasNode(task) && isDesiredRunning(task) && causeToStop(turn, record, user, task)
      if (cause) replace(turn, starts, user.service, task, cause)
    }
    // No container may write during the last pass of a move. That includes the owner's other replicas, if they happen
    // to run on the source.
    for (const task of Move && !isBeforeStop(Move) ? furtherReplicasOn(turn.tx, user, Move.From) : [])
      replace(turn, starts, user.service, task, leaving(turn.tx, record, task))
  }
}

/**
 * Whether a task has been given a node. Tasks of global services are created with their node, but `HomeWaiter` holds them
 * like those without one.
 */
const hasNode = ({ NodeID, Slot, Status }: Task): boolean =>
  NodeID !== undefined && (Slot !== undefined || stateRank(Status.State) > stateRank("pending"))

export const leaving = (reader: Reader, { ID }: VolumeRecord, task: Task): Incident => ({
  ...onNode("volume-moved", reader.get("nodes", task.NodeID ?? "")),
  Detail: ID,
})

/**
 * Restarts the users that are not bound at a volume's new home. They keep running during a move, and still see
 * the folder that was replaced.
 */
function remount(turn: CycleInput, starts: DelayedStarts, record: VolumeRecord): void {
  const { tx } = turn
  const cause = {
    ...onNode("volume-moved", tx.get("nodes", record.LastMove?.From ?? record.Home ?? "")),
    Detail: record.ID,
  }
  const { bound } = bindingOf(tx, record)
  for (const { user, service, tasks } of liveUsers(tx, record)) {
    if (bound.some((other) => other.user === user)) continue
    const stale = tasks.filter((task) => task.NodeID === record.Home && task.CreatedAt !== tx.timestamp)
    for (const task of stale)
      if (mayBeAlive(task) && isDesiredRunning(task)) replace(turn, starts, service, task, cause)
  }
}

/**
 * Replaces tasks after the user has chosen a copy of an unprotected volume. The scheduler prefers its node for the
 * replacements.
 */
function returnTasks(turn: CycleInput, starts: DelayedStarts, record: VolumeRecord): void {
  const { tx } = turn
  for (const { user, service, claim, tasks } of liveUsers(tx, record)) {
    const away = tasks.filter((task) => user.Returns && hasNode(task) && task.NodeID !== user.Node)
    for (const task of away.filter(({ LastResort }) => LastResort)) endTrafficOnDownNode(tx, task, claim.isWritable)
    for (const task of away.filter(isDesiredRunning)) replace(turn, starts, service, task, leaving(tx, record, task))
  }
  changeVolume(tx, record.ID, { Users: record.Users.map((user) => ({ ...user, Returns: undefined })) })
}

/**
 * Whether a task may keep running away from the volume's home. Adding a label does not restart a writer that has its
 * own copy: it goes to the home when it is next replaced.
 */
function mayStayAway(record: VolumeRecord, user: LiveUser, task: Task): boolean {
  const isOnOwnCopy = (copyOn(record, task.NodeID)?.Kind ?? "foreign") === "foreign" && record.Move?.To !== task.NodeID
  const isWriter = user.claim.isWritable && modeOf(user.service.Spec) === "replicated"
  return isWriter && (isSpread(user) ? isOnOwnCopy : !user.user.AtHome && copyOn(record, task.NodeID)?.Kind !== "kept")
}

function causeToStop({ tx }: CycleInput, record: VolumeRecord, user: LiveUser, task: Task): Cause | undefined {
  const { Home, Move, Stuck, LastMove } = record
  const node = tx.get("nodes", task.NodeID ?? "")
  const moved = leaving(tx, record, task)
  if (record.Import) return { ...moved, Type: "volume-imported" }
  if (task.NodeID !== Home) return mayStayAway(record, user, task) ? undefined : moved
  if (Move !== undefined && !isBeforeStop(Move)) return moved
  if ((record.Doubt?.Newest ?? Home) !== Home) return { ...moved, Type: "volume-unproven" }
  // The node would not start this task, so it is replaced by one that waits for its home and can report why.
  const isHeld = record.Doubt !== undefined || (record.Missing && !record.NewBy)
  if (isHeld && stateRank(task.Status.State) < stateRank("running")) return { ...moved, Type: "volume-unproven" }
  if (record.Unconfirmed && stateRank(task.Status.State) < stateRank("starting"))
    return { ...moved, Type: "volume-unproven" }
  // A successor exists if a start-first update or drain began before the volume was bound. Both must not write to it.
  const successor = user.tasks.find((other) => other.Slot === task.Slot && !other.NodeID && isDesiredRunning(other))
  // A job's earlier run is not stopped, since the next run waits for it anyway.
  if (successor && isOfIteration(task, user.service) && !overlapsAtHome(tx, user.service, task))
    return successor.Cause ?? moved
  if (node === undefined || node.Status.State === "down" || isKeptForMove(tx, task)) return undefined
  // If the task may have to wait for other replicas, the restart supervisor stops it.
  if (node.Spec.Availability === "drain")
    return isPaced(tx, user.service, task) ? undefined : onNode("node-drained", node)
  // The constraint enforcer spared this task for a move, so it has to be stopped here once that move is over or stuck.
  const wasSpared = Stuck !== undefined || LastMove?.EndedAt === tx.timestamp
  const isExcluded = node.Spec.Availability === "active" && !acceptsNode(user.service, node)
  return wasSpared && isExcluded ? onNode("constraint", node) : undefined
}

export function replace(turn: CycleInput, starts: DelayedStarts, service: Service, task: Task, cause: Cause): void {
  const { tx, now } = turn
  stopTask(tx, task.ID, "shutdown", cause)
  // A scheduled run is not replaced, because it may have begun and must not begin twice.
  if (hasTriggers(service.Spec) && mayBeAlive(task)) return
  // A move is no failure of the task, so its restart policy does not apply.
  if (!isForVolume(cause) && !mayRestart(tx, task)) return
  // The orchestrator decides on which nodes a global service runs.
  if (task.Slot === undefined && !mayGetGlobalTask(tx, service, task.NodeID ?? "")) return
  const hasOther = tx.find("tasks", "slot", slotKey(task)).some((other) => isDesiredRunning(other))
  if (hasOther || !isOfIteration(task, service)) return
  const version = isPaused(service) ? restartVersion(tx, service, task) : service.SpecVersion
  starts.add(tx, now, newTask(turn, service, slotOrNodeOf(task), cause, "ready", version), 0)
}

const mayGetGlobalTask = (reader: Reader, service: Service, nodeId: string): boolean =>
  mayGetTask(service, reader.get("nodes", nodeId)) && homesOfGlobal(reader, service)?.includes(nodeId) !== false
