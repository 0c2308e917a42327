import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { isSpared } from "../../core/model/health.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import { leftDetail } from "../../core/model/node.ts"
import { servesOnDownNode, type Task, type TaskState } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { createdAt, updatedAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import { each, scan, type Work } from "../../core/work.ts"
import { mountsData } from "../data/holdings.ts"
import { hasLeftData } from "../data/whereabouts.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { endTrafficOnDownNode, isDesiredRunning } from "../tasks.ts"
import { isTaskDirty } from "./update/dirty.ts"

/**
 * Ends the traffic to tasks on nodes that are down. Such a node may only have lost its daemon or its engine, so
 * `stopTask` lets its tasks keep their traffic while no other task serves. This loop decides when that ends for good.
 */
export class LostTasks implements ControlLoop {
  readonly name = "lost tasks"

  readonly #downNodes = new Set<string>()

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const noteNode = (id: string): unknown =>
      tx.get("nodes", id)?.Status.State === "down" ? this.#downNodes.add(id) : this.#downNodes.delete(id)
    if (first) yield* scan(tx.all("nodes"), ({ ID }) => noteNode(ID))
    yield* scan(changes, ({ table, id }) => table === "nodes" && noteNode(id))
    const lost = tx.find("tasks", "state", "lost")
    if (lost.length + this.#downNodes.size === 0) return

    const touched = new Set<string | undefined>()
    yield* scan(changes, (change) => touched.add(subjectOf(change)))
    const isDue = (task: Task): boolean =>
      first || [slotKey(task), task.ServiceID, task.NodeID, anyVolume].some((subject) => touched.has(subject))
    yield* each([...lost], (task) => {
      if (isDue(task) && !keepsTraffic(tx, task)) endTrafficOnDownNode(tx, task, losesWrites(tx, task))
    })

    // Open connections outlast the traffic, which an operator may have ended long before there is a replacement.
    if (!policyOf(tx).routesToLostTasks) return
    const slots = new Set<string>()
    yield* scan(changes, ({ table, before, after }) => {
      if (table === "tasks" && after?.NodeID !== before?.NodeID && after) slots.add(slotKey(after))
    })
    const nodes = [...this.#downNodes].filter((id) => first || touched.has(id) || touched.has(anyVolume))
    const tasks = [
      ...nodes.flatMap((id) => tx.find("tasks", "node", id)),
      ...[...slots].flatMap((key) => tx.find("tasks", "slot", key)),
    ]
    yield* each(tasks, ({ ID, NodeID = "" }) => {
      const task = this.#downNodes.has(NodeID) ? tx.get("tasks", ID) : undefined
      if (task && !task.CutOff && losesWrites(tx, task)) endTrafficOnDownNode(tx, task, true)
    })
  }
}

const anyVolume = "volumes"

function subjectOf(change: Applied): string {
  if (change.table !== "tasks") return change.table === "volumes" ? anyVolume : change.id
  const task = change.after ?? change.before
  return task ? slotKey(task) : change.id
}

/**
 * Whether a task on a node that is down still gets connections. docs/concepts/routing.md lists the same four reasons to
 * stop.
 */
function keepsTraffic(reader: Reader, task: Task): boolean {
  const hasEnded = !servesOnDownNode(task)
  const isReplaced = (): boolean => replacementsOf(reader, task).some(hasServed)
  return !(hasEnded || wasActedOn(reader, task) || isReplaced() || losesWrites(reader, task))
}

/** Whether an operator has acted on the task's node, its service or its data since the node went down. */
function wasActedOn(reader: Reader, task: Task): boolean {
  const service = reader.get("services", task.ServiceID)
  const node = reader.get("nodes", task.NodeID ?? "")
  if (service === undefined || node === undefined) return true

  // A node is unseen after a recovery, in which the managers may have forgotten the task's replacement.
  const isNodeGivenUp = node.Spec.Availability === "drain" || node.Status.Detail === leftDetail || node.Status.IsUnseen
  // A global service has no replacement in the task's slot, but a label may have moved it to another node.
  const isMoved = modeOf(service.Spec) === "global" && !nodeMatches(constraintsOf(service.Spec.TaskTemplate), node)
  const isUpdated = service.SpecVersion.Index !== task.LastResort?.ServiceVersion && isTaskDirty(reader, service, task)
  return isNodeGivenUp || isMoved || isUpdated || isStopped(service.Spec) || hasLeftData(reader, task)
}

/** Whether a write that the task accepts would never reach its replacement. */
function losesWrites(reader: Reader, task: Task): boolean {
  const mayHaveClients = task.Status.State === "running" && Boolean(task.NetworksAttachments?.length)
  if (!mayHaveClients || isDesiredRunning(task) || !writesData(reader, task)) return false
  return hasLeftData(reader, task) || replacementsOf(reader, task).some(({ NodeID }) => NodeID !== task.NodeID)
}

/**
 * The later tasks of this task's slot that have a node. Those that have ended count too, because they may have come and
 * gone under an older leader that does not run this loop.
 */
const replacementsOf = (reader: Reader, task: Task): ReadonlyArray<Task> =>
  reader
    .find("tasks", "slot", slotKey(task))
    .filter((other) => other.ID !== task.ID && other.NodeID !== undefined)
    .filter((other) => isDesiredRunning(other) || createdAt(other) >= updatedAt(task))

const afterStart: ReadonlyArray<TaskState> = ["running", "complete", "failed", "shutdown"]

const hasServed = (task: Task): boolean =>
  afterStart.includes(task.Status.State) && !task.WasNeverReady && !isSpared(task)

/**
 * Whether a task writes data. A known database always does, because its image has a volume even if the spec names none.
 */
function writesData(reader: Reader, task: Task): boolean {
  const service = reader.get("services", task.ServiceID)
  return (
    mountsData(specOf(reader, task)?.ContainerSpec?.Mounts ?? []) ||
    (task.Status.Volumes ?? []).some(({ Target }) => Target !== undefined) ||
    (service !== undefined && isKnownDatabase(service.Spec))
  )
}
