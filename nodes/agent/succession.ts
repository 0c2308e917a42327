/*
 * `docker restart` ends a task, and starts its container again. The managers replace the task all the same. These rules
 * keep the two containers from writing to one protected volume:
 *
 * 1. Before a task starts, the ended tasks of its service on that volume are retired: each container is stopped with
 *    its grace period, and then fenced, so that the engine refuses to start it.
 * 2. An ended task also retires if its slot has a task that runs already, as after an upgrade or a new label. If its
 *    container runs too, it is killed: a database that shuts down writes to its files.
 * 3. An ended task also retires once its data moves to another node, or an import replaces it.
 *
 * Rules 1 and 2 also hold for a project's host folders and any database's directory, but only within a slot, because
 * replicas may share a folder.
 * Any other revived container keeps running, as in Docker's swarm.
 */

import type { VolumeOrder } from "../../core/model/data/volume-orders.ts"
import { checkoutOf } from "../../core/model/in-place.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { Network } from "../../core/model/network.ts"
import { isTerminal, type Task, type TaskStatus } from "../../core/model/task.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { databaseFoldersOf } from "../../scheduler/folders/rules.ts"
import { allowsRestart, hasFailedForGood } from "../../scheduler/orchestrator/restart-policy.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { serviceSpecOf } from "./service-spec.ts"

/** A task of this node, as the node's other tasks see it. */
export interface LocalTask {
  readonly taskId: string
  /** The task's assignment. Undefined for a container that was found after its task was removed. */
  readonly assignment: Assignment | undefined
  readonly status: TaskStatus
  readonly containerId: string | undefined
  /** The volumes that its container can write to. */
  readonly written: ReadonlyArray<string>
  /** The folders that only one container of its slot may write to. */
  readonly folders: ReadonlyArray<string>
  readonly networks: ReadonlyArray<Network>
  readonly isRemoving: boolean
  /** Whether the task's container runs or is being started, by the agent or by a user. */
  readonly mayWrite: boolean
  /** Whether the task's container was ever started. */
  readonly hasRun: boolean
  readonly retirement: "due" | "done" | undefined
}

export interface LocalTasks {
  readonly controllers: ReadonlyMap<string, LocalTask>
  readonly volumes?: { ordersFor(name: string): ReadonlyArray<VolumeOrder> } | undefined
}

export const hasEnded = ({ status, isRemoving }: LocalTask): boolean => isRemoving || isTerminal(status.State)

const ordersOf = (task: LocalTask, { volumes }: LocalTasks): ReadonlyArray<VolumeOrder> =>
  task.written.flatMap((name) => volumes?.ordersFor(name) ?? [])

const protectedVolumesOf = (task: LocalTask, node: LocalTasks): ReadonlyArray<string> =>
  ordersOf(task, node)
    .filter((order) => order.type === "guard" && order.services.includes(task.assignment?.serviceName ?? ""))
    .map(({ name }) => name)

const writesTo = ({ written }: LocalTask, volumes: ReadonlyArray<string>): boolean =>
  written.some((name) => volumes.includes(name))

const isSameService = (a: LocalTask, b: LocalTask): boolean =>
  a.assignment?.task.ServiceID === b.assignment?.task.ServiceID

const isSameSlot = (a: LocalTask, b: LocalTask): boolean =>
  isSameService(a, b) && a.assignment?.task.Slot === b.assignment?.task.Slot

const slotOf = (task: LocalTask, { controllers }: LocalTasks): ReadonlyArray<LocalTask> =>
  [...controllers.values()].filter((other) => isSameSlot(task, other))

const shareFolder = (a: LocalTask, b: LocalTask): boolean =>
  isSameSlot(a, b) && a.folders.some((folder) => b.folders.includes(folder))

const hasOneWriter = (task: LocalTask, node: LocalTasks): boolean =>
  protectedVolumesOf(task, node).length > 0 || task.folders.length > 0

/**
 * Rule 1: the tasks that have yet to retire before this one starts. Tasks that are being removed count whatever their
 * service, which may be this task's own under an earlier name.
 */
export function unfencedPredecessors(task: LocalTask, node: LocalTasks): ReadonlyArray<string> {
  if (!hasOneWriter(task, node)) return []
  const volumes = protectedVolumesOf(task, node)
  const hadVolume = (other: LocalTask): boolean =>
    (other.isRemoving || isSameService(task, other)) && (other.assignment === undefined || writesTo(other, volumes))
  return [...node.controllers.values()]
    .filter((other) => hasEnded(other) && other.containerId !== undefined && other.retirement !== "done")
    .filter((other) => hadVolume(other) || shareFolder(task, other))
    .map(({ taskId }) => taskId)
}

/** Rule 2: whether the task's slot has a running task that writes to the same data. */
export function hasRunningSuccessor(task: LocalTask, node: LocalTasks): boolean {
  if (!hasOneWriter(task, node)) return false
  const volumes = protectedVolumesOf(task, node)
  return slotOf(task, node).some(
    (other) => !hasEnded(other) && other.mayWrite && (writesTo(other, volumes) || shareFolder(task, other)),
  )
}

/** Rule 3: whether the task's data moves to another node, or is replaced by an import. */
export function losesItsData(task: LocalTask, node: LocalTasks): boolean {
  const takesData = (order: VolumeOrder): boolean =>
    order.type === "import" || (order.type === "send" && order.last !== undefined)
  return ordersOf(task, node).some(takesData) || newHomeOf(task, node) !== undefined
}

function newHomeOf(task: LocalTask, node: LocalTasks): string | undefined {
  if (task.assignment?.serviceLabels?.[volumeLabel] === "per-node") return undefined
  return ordersOf(task, node).flatMap((order) => (order.type === "watch" && order.home) || [])[0]
}

/** What a node knows of a replica that writes to a protected volume or a project's host folder. */
export interface Replica {
  readonly service: string
  readonly slot: number | undefined
  /** Whether the queried container can no longer be started. */
  readonly isReplaced: boolean
  /** The newest of the replica's containers that have run and can still be started. */
  readonly lastContainerId: string | undefined
  /** The networks of the queried container, until its task ends. */
  readonly networks: ReadonlyArray<Network>
  /** The replica's checkout, and its data folders if it is a database. Its next task may be waiting for one of them. */
  readonly neededFolders: ReadonlyArray<string>
  readonly now: SlotState
}

type SlotState =
  /** The slot has a container that runs. "starting" means that its health check has yet to pass. */
  | { readonly state: "running" | "starting"; readonly containerId: string }
  /** A task will start, as far as this node can tell. */
  | { readonly state: "due" }
  | { readonly state: "moved"; readonly home: string }
  /** No task follows the last one. */
  | { readonly state: "ended"; readonly hasCompleted: boolean }

/**
 * Follows the replica of a container, also after its task is removed. Undefined if the rules at the top of this file do
 * not cover the container.
 */
export function followReplica(
  containerId: string,
  node: LocalTasks,
  hasLeader: () => boolean,
): (() => Replica) | undefined {
  const task = [...node.controllers.values()].find((other) => other.containerId === containerId)
  if (task?.assignment === undefined) return undefined
  if (task.retirement === undefined && !hasOneWriter(task, node)) return undefined
  const names = { service: task.assignment.serviceName, slot: task.assignment.task.Slot }
  const spec = serviceSpecOf(task.assignment)
  const neededFolders = [checkoutOf(spec.Labels)?.Folder ?? [], databaseFoldersOf(spec)].flat()
  return () => ({
    ...names,
    neededFolders,
    isReplaced: task.retirement !== undefined || task.isRemoving,
    lastContainerId: lastContainerOf(slotOf(task, node)),
    networks: task.networks,
    now: stateOfSlot(task, node, hasLeader()),
  })
}

function lastContainerOf(slot: ReadonlyArray<LocalTask>): string | undefined {
  const timeOf = ({ assignment }: LocalTask): number => (assignment ? createdAt(assignment.task) : 0)
  return slot
    .filter(({ hasRun, isRemoving, retirement }) => hasRun && !isRemoving && retirement === undefined)
    .sort((a, b) => timeOf(a) - timeOf(b))
    .at(-1)?.containerId
}

function stateOfSlot(task: LocalTask, node: LocalTasks, hasLeader: boolean): SlotState {
  const slot = slotOf(task, node).filter(({ isRemoving }) => !isRemoving)
  const alive = slot.filter((other) => !hasEnded(other))
  const { containerId, status } = alive.find(({ mayWrite }) => mayWrite) ?? {}
  if (containerId) return { state: status?.State === "running" ? "running" : "starting", containerId }
  if (alive.length > 0) return { state: "due" }
  const home = newHomeOf(task, node)
  if (home !== undefined) return { state: "moved", home }

  // A low history limit removes a task before its successor is assigned.
  if (slot.length === 0 && hasOneWriter(task, node)) return { state: "due" }

  // The leader may not have learned of the exit yet, so the node applies the restart policy itself.
  const tasks = slot
    .flatMap(({ assignment, status }): Task | [] => (assignment ? { ...assignment.task, Status: status } : []))
    .sort((a, b) => createdAt(a) - createdAt(b))
  const last = tasks.at(-1)
  const { spec, serviceLabels } = node.controllers.get(last?.ID ?? "")?.assignment ?? {}
  const isRestarted = last && !hasFailedForGood(serviceLabels, last) && allowsRestart(spec, last, () => tasks)
  const isDue = last?.Status.State === "shutdown" || isRestarted
  if (isDue && hasLeader) return { state: "due" }
  return { state: "ended", hasCompleted: !isDue && last?.Status.State === "complete" }
}
