import type { Incident } from "../../core/model/history.ts"
import type { Node } from "../../core/model/node.ts"
import { isToRun, type Task } from "../../core/model/task.ts"
import { specOf } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import { isAtWork, runsOnce } from "../dependencies/run-once.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { GenericClaims } from "../placement/generic-resources.ts"
import { mayKeepTask } from "../placement/needs.ts"
import { mayBeAlive } from "../tasks.ts"
import { isKeptForMove } from "../volumes/binding.ts"
import { releasedNode } from "../volumes/touched.ts"
import { isOtherNode } from "./nodes.ts"

/**
 * Rejects tasks whose node no longer meets their constraints or resource reservations, so that they are replaced on
 * other nodes. This applies only to active nodes: drained ones are emptied anyway, and paused ones are left alone. Only
 * `enforceNeeds` applies to all nodes. Source: swarmkit manager/orchestrator/constraintenforcer.
 */
export class ConstraintEnforcer implements ControlLoop {
  readonly name = "enforce"

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const nodes = new Set<string>()
    // An earlier leader enforced each change in the same log entry, so a new leader checks only its own writes.
    yield* scan(first ? tx.steps : changes, (change) => {
      if (change.table === "nodes" && isOtherNode(change.before, change.after)) nodes.add(change.id)
      const released = releasedNode(change)
      if (released !== undefined) nodes.add(released)
    })
    for (const id of nodes) {
      const node = tx.get("nodes", id)
      if (node) yield* enforceNeeds(tx, node)
      if (node?.Spec.Availability === "active") yield* enforce(tx, node)
    }
  }
}

/**
 * Rejects the tasks whose container keys or hooks a node no longer supports. This includes paused nodes: after a
 * downgrade, the agent would start a task without them.
 */
function* enforceNeeds(tx: Transaction, node: Node): Work<void> {
  for (const task of tx.find("tasks", "node", node.ID)) {
    yield
    if (mayBeAlive(task) && isToRun(task.DesiredState) && !mayKeepTask(specOf(tx, task), node))
      reject(tx, task, { Type: "constraint", Detail: "need for container keys or hooks" })
  }
}

function* enforce(tx: Transaction, node: Node): Work<void> {
  const { NanoCPUs: cpu, MemoryBytes: memory, GenericResources: offered = [] } = node.Description.Resources
  const free = { cpu, memory }
  const generic = new GenericClaims()
  for (const task of tx.find("tasks", "node", node.ID)) {
    yield
    if (!mayBeAlive(task) || !isToRun(task.DesiredState)) continue
    const { NanoCPUs = 0, MemoryBytes = 0 } = specOf(tx, task)?.Resources?.Reservations ?? {}
    const given = task.GenericResources ?? []
    const hasCapacity =
      NanoCPUs <= free.cpu && MemoryBytes <= free.memory && generic.choose(offered, given) !== undefined
    if (
      !hasCapacity ||
      !(meetsConstraints(tx, task, node) || isKeptForMove(tx, task) || isRunningMigration(tx, task))
    ) {
      reject(tx, task, hasCapacity ? { Type: "constraint" } : { Type: "constraint", Detail: "resource reservations" })
      continue
    }
    free.cpu -= NanoCPUs
    free.memory -= MemoryBytes
    generic.reserve(given, 1)
  }
}

/**
 * Whether a task is a running migration. It may finish, as in a drain, because stopping it halfway would fail its
 * release.
 */
function isRunningMigration(tx: Transaction, task: Task): boolean {
  const service = tx.get("services", task.ServiceID)
  return service !== undefined && isAtWork(tx, task) && runsOnce(tx, service)
}

/**
 * Whether a node meets the service's present constraints. The task's own spec may have older ones, since an update
 * leaves alone a task that still fits.
 */
function meetsConstraints(tx: Transaction, task: Task, node: Node): boolean {
  const spec = tx.get("services", task.ServiceID)?.Spec.TaskTemplate ?? specOf(tx, task)
  return spec === undefined || nodeMatches(constraintsOf(spec), node)
}

/** Rejects a task. It sets only the observed state: the restart supervisor decides whether to replace the task. */
function reject(tx: Transaction, task: Task, failure: Incident): void {
  tx.update("tasks", {
    ...task,
    Status: {
      ...(task.Status.Volumes && { Volumes: task.Status.Volumes }),
      ...task.Status,
      Timestamp: tx.timestamp,
      State: "rejected",
      Message: "task rejected by constraint enforcer",
      Err: "assigned node no longer meets constraints",
      Failure: failure,
    },
  })
}
