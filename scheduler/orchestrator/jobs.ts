import { fromRfc3339 } from "../../core/instant.ts"
import { jobSizeOf } from "../../core/model/defaults.ts"
import { awaitsClient } from "../../core/model/lifecycle.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import { updatedAt } from "../../core/store/steady-time.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { Work } from "../../core/work.ts"
import { lossOf } from "../causes.ts"
import { isLeftToFinish } from "../dependencies/run-once.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { meetsNeeds } from "../placement/needs.ts"
import { isDesiredRunning, isOfIteration, newTask, type ReconcileContext, stopTask } from "../tasks.ts"
import { mustGiveUpTasks } from "./nodes.ts"
import { mayRestart } from "./restart-policy.ts"

/**
 * Creates tasks of a replicated job, up to its concurrency, until enough have completed. Slots count from 0; each ends
 * with one completed task. Tasks of earlier iterations are removed; finished ones stay as history. Source: swarmkit
 * manager/orchestrator/jobs/replicated/reconciler.go.
 */
export function* reconcileReplicatedJob(context: ReconcileContext, service: Service): Work<void> {
  const { tx } = context
  const { maxConcurrent, totalCompletions } = jobSizeOf(service.Spec)

  const slots = new Set<number>()
  let underWay = 0
  let completed = 0
  for (const task of tx.find("tasks", "service", service.ID)) {
    yield
    if (!isOfIteration(task, service)) {
      stopOldIteration(tx, service, task)
      continue
    }
    if (task.Status.State === "complete") completed++
    else if (isDesiredRunning(task)) underWay++
    else if (!isGivenUp(tx, task)) continue
    slots.add(task.Slot ?? 0)
  }

  const count = Math.min(maxConcurrent - underWay, totalCompletions - completed - underWay)
  let slot = 0
  for (let made = 0; made < count; made++) {
    yield
    while (slots.has(slot)) slot++
    if (slot >= totalCompletions || !context.budget.take()) return
    newTask(
      context,
      service,
      { Slot: slot++ },
      service.Deploy?.Revision,
      awaitsClient(service.Spec) ? "ready" : "complete",
    )
  }
}

/** Whether the job gives up on the slot: its last task failed, and its restart policy allows no retry. */
function isGivenUp(tx: Transaction, task: Task): boolean {
  if (!isTerminal(task.Status.State) || mayRestart(tx, task)) return false
  if (policyOf(tx).givesUpJobs) return true

  // Swarm treats such a slot as free, and fills it when it next looks at the job, which is when another task ends.
  const hasEndedSince = (other: Task): boolean =>
    other.ID !== task.ID && isTerminal(other.Status.State) && updatedAt(other) >= updatedAt(task)
  return !tx.find("tasks", "service", task.ServiceID).some(hasEndedSince)
}

/** Removes a task of an earlier iteration, unless it has finished or is left to finish. */
function stopOldIteration(tx: Transaction, job: Service, task: Task): void {
  if (!isTerminal(task.Status.State) && !isLeftToFinish(tx, job, task))
    stopTask(tx, task.ID, "remove", job.Deploy?.Revision)
}

/**
 * Creates a node's task of a global job, unless it already had one in this iteration. Tasks on lost nodes are shut
 * down. Source: swarmkit manager/orchestrator/jobs/global/reconciler.go.
 */
export function reconcileGlobalJobOnNode(
  context: ReconcileContext,
  service: Service,
  nodeId: string,
  tasks: ReadonlyArray<Task>,
): void {
  const { tx } = context
  const node = tx.get("nodes", nodeId)
  const current = tasks.filter((task) => isOfIteration(task, service))
  for (const task of tasks) if (!current.includes(task)) stopOldIteration(tx, service, task)
  if (!node) {
    for (const task of tasks) tx.delete("tasks", task.ID)
  } else if (mustGiveUpTasks(node)) {
    for (const task of current) if (!isTerminal(task.Status.State)) stopTask(tx, task.ID, "shutdown", lossOf(node))
  } else if (takesJobs(tx, node, service) && !current.some((task) => isDesiredRunning(task) || isGivenUp(tx, task))) {
    if (context.budget.take()) newTask(context, service, { NodeID: nodeId }, service.Deploy?.Revision, "complete")
  }
}

/**
 * Whether a node gets a task of a global job. It must be ready, eligible, and have joined before the job was started.
 */
export function takesJobs(tx: Transaction, node: Node, service: Service): boolean {
  const started = service.JobStatus?.LastExecution ?? service.CreatedAt
  const joined = fromRfc3339(node.CreatedAt)
  return (
    node.Spec.Availability === "active" &&
    node.Status.State === "ready" &&
    // A join time in the future means that the clock was set back, so the node counts as having joined earlier.
    (joined <= fromRfc3339(started) || joined > tx.wallTime) &&
    nodeMatches(constraintsOf(service.Spec.TaskTemplate), node) &&
    meetsNeeds(service.Spec.TaskTemplate, node)
  )
}
