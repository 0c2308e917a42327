import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { each, type Work } from "../../core/work.ts"
import { lossOf, onNode } from "../causes.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { mayKeepTask, meetsNeeds } from "../placement/needs.ts"
import { isOfIteration, type NewTaskContext, newTask, type ReconcileContext, stopTask } from "../tasks.ts"
import { homesOfGlobal } from "../volumes/binding.ts"
import { reconcileGlobalJobOnNode } from "./jobs.ts"
import { mustGiveUpTasks } from "./nodes.ts"
import { inKeepingOrder } from "./scale-down.ts"
import { type Slot, slotsOf, updatableTasksInSlot } from "./slots.ts"

/**
 * Scales a replicated service: creates tasks in the lowest free slots, or removes tasks. Source: swarmkit
 * manager/orchestrator/replicated/services.go reconcile.
 */
export function* reconcileReplicated(context: ReconcileContext, service: Service): Work<void> {
  const { occupied, leftovers } = yield* slotsOf(context.tx, service)
  yield* each(leftovers, (task) => stopTask(context.tx, task.ID, "remove", service.Deploy?.Revision))
  const replicas = replicasOf(service.Spec)
  if (occupied.length < replicas) yield* addTasks(context, service, occupied, replicas - occupied.length)
  else if (occupied.length > replicas) {
    yield* each(inKeepingOrder(context.tx, service, occupied).slice(replicas), ([task]) =>
      removeSlot(context, service, task),
    )
  }
}

function* addTasks(
  context: ReconcileContext,
  service: Service,
  occupied: ReadonlyArray<Slot>,
  count: number,
): Work<void> {
  const taken = new Set(occupied.map(([task]) => task.Slot))
  let slot = 1
  for (let made = 0; made < count && context.budget.take(); made++) {
    yield
    while (taken.has(slot)) slot++
    newTask(context, service, { Slot: slot++ }, service.Deploy?.Revision)
  }
}

/** Removes all tasks of the slot, including its history. */
function removeSlot({ tx }: NewTaskContext, { Deploy }: Service, slot: Task): void {
  for (const task of tx.find("tasks", "slot", slotKey(slot))) stopTask(tx, task.ID, "remove", Deploy?.Revision)
}

/** Whether a global service must keep off a node, because its protected volumes are elsewhere. */
function lacksData(reader: Reader, service: Service, nodeId: string): boolean {
  const homes = homesOfGlobal(reader, service)
  if (homes === undefined || reader.get("nodes", nodeId) === undefined) return false
  // A job that has completed does not run again because its volume has moved.
  const isDone = (task: Task): boolean =>
    task.JobIteration !== undefined && isOfIteration(task, service) && task.Status.State === "complete"
  return !homes.includes(nodeId) || reader.find("tasks", "service", service.ID).some(isDone)
}

const tasksOn = (reader: Reader, service: Service, nodeId: string): ReadonlyArray<Task> =>
  reader.find("tasks", "slot", slotKey({ ServiceID: service.ID, NodeID: nodeId }))

/**
 * Ensures that a node runs exactly one task of a global service if it is eligible, and none otherwise. A paused node
 * keeps its task but gets no new one. `revision` is given if a change of the service is the cause, and undefined if a
 * change of the node is. Source: swarmkit manager/orchestrator/global/global.go.
 */
export function reconcileOnNode(
  context: ReconcileContext,
  service: Service,
  nodeId: string,
  revision: number | undefined,
): void {
  const { tx } = context
  const tasks = tasksOn(tx, service, nodeId)
  if (lacksData(tx, service, nodeId)) {
    const cause = { ...onNode("constraint", tx.get("nodes", nodeId)), Detail: "need for its volumes" }
    for (const task of tasks) {
      const isResult = task.JobIteration !== undefined && task.Status.State === "complete"
      if (!isResult) stopTask(tx, task.ID, "remove", cause)
    }
    return
  }
  if (modeOf(service.Spec) === "global-job") {
    reconcileGlobalJobOnNode(context, service, nodeId, tasks)
    return
  }
  const node = tx.get("nodes", nodeId)
  if (!node) {
    for (const task of tasks) tx.delete("tasks", task.ID)
    return
  }
  const updatable = updatableTasksInSlot(tx, service, tasks) ?? []
  const template = service.Spec.TaskTemplate
  if (mustGiveUpTasks(node) || !nodeMatches(constraintsOf(template), node) || !mayKeepTask(template, node)) {
    const cause = mustGiveUpTasks(node) ? lossOf(node) : (revision ?? onNode("constraint", node))
    for (const task of updatable) stopTask(tx, task.ID, "shutdown", cause)
  } else if (node.Spec.Availability === "active" && updatable.length === 0 && meetsNeeds(template, node)) {
    if (context.budget.take()) newTask(context, service, { NodeID: nodeId }, revision ?? onNode("node-available", node))
  }
}

/** Reconciles a global service on all nodes, including former nodes that still have tasks. */
export function* reconcileGlobal(
  context: ReconcileContext,
  service: Service,
  revision: number | undefined,
): Work<void> {
  const nodes = new Set<string>()
  for (const node of context.tx.all("nodes")) nodes.add(node.ID)
  for (const task of context.tx.find("tasks", "service", service.ID)) if (task.NodeID) nodes.add(task.NodeID)
  yield* each(nodes, (nodeId) => reconcileOnNode(context, service, nodeId, revision))
}
