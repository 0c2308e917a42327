import { newId } from "../core/id.ts"
import type { Instant } from "../core/instant.ts"
import type { EndpointSpec } from "../core/model/endpoint.ts"
import { isSpared } from "../core/model/health.ts"
import { type Cause, isMove } from "../core/model/history.ts"
import type { Service } from "../core/model/service.ts"
import { isOnNode, isToRun, specId, stateRank, type Task, type TaskState } from "../core/model/task.ts"
import type { Random } from "../core/random.ts"
import { policyOf } from "../core/store/policy.ts"
import { type Reader, specRecordOf } from "../core/store/reader.ts"
import { createdAt, updatedAt } from "../core/store/steady-time.ts"
import type { Transaction } from "../core/store/transaction.ts"
import { withFields } from "../core/with-fields.ts"

/** Where a task belongs: a numbered slot, or a node for global services. */
export type SlotOrNode = { readonly Slot: number } | { readonly NodeID: string }

/** The context for creating a task. */
export interface NewTaskContext {
  readonly tx: Transaction
  readonly now: Instant
  readonly random: Random
}

/**
 * Limit on the tasks created in one cycle. Requests wait during a cycle, so a large service is created over several.
 */
export class TaskBudget {
  #left: number
  #isExhausted = false

  constructor(tasks: number) {
    this.#left = tasks
  }

  /** Uses up one task of the budget. Returns false if none was left. */
  take(): boolean {
    if (this.#left > 0) this.#left--
    else this.#isExhausted = true
    return !this.#isExhausted
  }

  /** Whether a task was refused, and so is left for the next cycle. */
  get isExhausted(): boolean {
    return this.#isExhausted
  }
}

/** Context of a reconciler, with the budget for new tasks. */
export interface ReconcileContext extends NewTaskContext {
  readonly budget: TaskBudget
}

/**
 * Creates a task, and stores the service's current spec if it is new. The task gets the spec of `version`, or the
 * serving one while a new spec is held. `cause` is undefined if it is not known.
 */
export function newTask(
  { tx, random }: NewTaskContext,
  service: Service,
  place: SlotOrNode,
  cause: Cause | undefined,
  desired: TaskState = "running",
  version: Task["SpecVersion"] = service.SpecVersion,
): Task {
  recordSpec(tx, service)
  return tx.create("tasks", {
    ID: newId(random),
    ServiceID: service.ID,
    // A spec that waits for its dependencies must not run yet, not even in place of a failed task.
    SpecVersion: service.Hold?.Serving ?? version,
    ...place,
    Status: { Timestamp: tx.timestamp, State: "new", Message: "created" },
    DesiredState: desired,
    ...(cause !== undefined && { Cause: cause }),
    ...logDriver(tx, service),
    ...(service.JobStatus && { JobIteration: service.JobStatus.JobIteration }),
    ...(service.CopyFirst?.length && hasRollbackRun(service) && { CopyFirst: service.CopyFirst }),
  })
}

/** Whether a rollback has started the latest run of a job. */
export const hasRollbackRun = ({ JobStatus, RollbackRun }: Service): boolean =>
  RollbackRun !== undefined && RollbackRun.Index === JobStatus?.JobIteration.Index

/** The log driver for a new task whose spec names none: the swarm's current default (swarmkit orchestrator.NewTask). */
function logDriver(reader: Reader, { Spec }: Service): Pick<Task, "LogDriver"> {
  if (Spec.TaskTemplate.LogDriver) return {}
  for (const { Spec } of reader.all("clusters")) {
    const { LogDriver } = Spec.TaskDefaults
    return LogDriver === undefined ? {} : { LogDriver }
  }
  return {}
}

/** Slot or node of a task, for its replacement. */
export const slotOrNodeOf = (task: Task): SlotOrNode =>
  task.Slot === undefined ? { NodeID: task.NodeID ?? "" } : { Slot: task.Slot }

/** Advances a task's desired state. Does nothing if the task already has this one or a later one. */
export function setDesiredState(tx: Transaction, id: string, state: "running" | "complete"): void {
  const task = tx.get("tasks", id)
  if (!task || stateRank(task.DesiredState) >= stateRank(state)) return
  tx.update("tasks", { ...task, DesiredState: state })
}

/** Tells a task to stop, and with "remove" to be deleted afterwards. Only the first cause is kept. */
export function stopTask(tx: Transaction, id: string, state: "shutdown" | "remove", cause: Cause | undefined): void {
  const task = tx.get("tasks", id)
  if (!task || stateRank(task.DesiredState) >= stateRank(state)) return
  const isKnown = cause !== undefined && isDesiredRunning(task)
  const stopped = withFields(task, isKnown ? { DesiredState: state, StopCause: cause } : { DesiredState: state })
  const service = isKnown && wasOnLostNode(stopped) && isServing(task) && tx.get("services", task.ServiceID)
  // A task on a lost node keeps its traffic, until the loop in orchestrator/lost-tasks.ts ends that.
  if (service && task.NetworksAttachments?.length && policyOf(tx).routesToLostTasks)
    tx.update("tasks", { ...stopped, LastResort: { ServiceVersion: service.SpecVersion.Index } })
  else tx.update("tasks", stopped)
}

/** Ends the traffic that a task has kept on a node that is down. With `cutsOff`, its open connections end too. */
export function endTrafficOnDownNode(tx: Transaction, { LastResort, ...task }: Task, cutsOff: boolean): void {
  if (LastResort || cutsOff) tx.update("tasks", cutsOff ? { ...task, CutOff: true } : task)
}

/** Whether new connections go to the task, not counting those that it gets as a last resort on a lost node. */
export const isServing = (task: Task): boolean =>
  task.Status.State === "running" && task.DesiredState === "running" && !isSpared(task)

/** Whether a task should be running, now or soon. Tasks of jobs should complete, and count even after they have. */
export const isDesiredRunning = (task: Task): boolean => isToRun(task.DesiredState)

/** Whether a task belongs to the current iteration of its job. Always true for other services. */
export const isOfIteration = (task: Task, service: Service): boolean =>
  service.JobStatus === undefined || task.JobIteration?.Index === service.JobStatus.JobIteration.Index

/** Whether a task has been assigned to a node and has not ended, so that its container may be running. */
export const mayBeAlive = (task: Task): boolean => isOnNode(task.Status.State)

/** Whether a task had to leave its node because of an operator's action: a drain, a change of labels, or `node rm`. */
export const wasTakenOff = ({ Status: { Failure }, StopCause }: Task): boolean =>
  [StopCause, Failure].some((cause) => isMove(cause) || (typeof cause === "object" && cause.Type === "node-removed"))

export const wasOnLostNode = ({ StopCause }: Task): boolean =>
  typeof StopCause === "object" && StopCause.Type === "node-down"

/** Whether a task ended through its own fault, and not because its host failed or it was moved. */
export function isOwnFailure(task: Task): boolean {
  const { Failure } = task.Status
  return (
    !wasOnLostNode(task) && !wasTakenOff(task) && Failure?.Type !== "node-restarted" && Failure?.Type !== "engine-down"
  )
}

/** Whether a task was told to stop before it was assigned to a node, so that no agent has to stop it. */
export const willNeverRun = (task: Task): boolean =>
  stateRank(task.Status.State) < stateRank("assigned") && !isDesiredRunning(task)

/** Marks a task as shut down if it was told to stop before it had a node. Returns whether it was such a task. */
export function shutDownUnassigned(tx: Transaction, task: Task): boolean {
  if (task.DesiredState !== "shutdown" || stateRank(task.Status.State) >= stateRank("assigned")) return false
  const { Err: _, ...status } = task.Status
  tx.update("tasks", { ...task, Status: { ...status, Timestamp: tx.timestamp, State: "shutdown" } })
  return true
}

/** The task created last; among equals, the last in the list. */
export function newestOf(tasks: ReadonlyArray<Task>): Task | undefined {
  let newest: Task | undefined
  for (const task of tasks) if (!newest || createdAt(task) >= createdAt(newest)) newest = task
  return newest
}

/**
 * The task that was written last, by the managers' clock. In a slot without running tasks, that is the one that ended
 * last.
 */
export function latestOf(tasks: ReadonlyArray<Task>): Task | undefined {
  let latest: Task | undefined
  let at = Number.NEGATIVE_INFINITY
  for (const task of tasks) {
    const writtenAt = updatedAt(task)
    if (writtenAt < at || (writtenAt === at && latest && createdAt(task) < createdAt(latest))) continue
    latest = task
    at = writtenAt
  }
  return latest
}

/** Stores the spec of the service's current version if it is new. Every task refers to one. */
export function recordSpec(tx: Transaction, service: Service): void {
  const id = specId(service.ID, service.SpecVersion)
  if (tx.get("specs", id)) return
  const { Name, Labels, TaskTemplate, EndpointSpec } = service.Spec
  tx.create("specs", {
    ID: id,
    ServiceID: service.ID,
    SpecVersion: service.SpecVersion,
    ServiceName: Name,
    Spec: TaskTemplate,
    ...(Labels && { ServiceLabels: Labels }),
    ...(EndpointSpec && { EndpointSpec }),
  })
}

/** The endpoint spec of the task's spec version. */
export function endpointOf(reader: Reader, task: Pick<Task, "ServiceID" | "SpecVersion">): EndpointSpec | undefined {
  return specRecordOf(reader, task)?.EndpointSpec
}
