import { limits } from "../../../core/limits.ts"
import type { Cause, TaskEvent, TaskReference } from "../../../core/model/history.ts"
import { nodeName } from "../../../core/model/node.ts"
import type { Task } from "../../../core/model/task.ts"
import type { AppliedTo } from "../../../core/store/change.ts"
import { type Reader, specRecordOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { scan, type Work } from "../../../core/work.ts"
import { slotName } from "../../../scheduler/causes.ts"
import { startDueAt, wasReady } from "../../../scheduler/condition/readiness.ts"
import { isDesiredRunning } from "../../../scheduler/tasks.ts"

/** What a cycle did in one slot. `task` is the stopped one, if there is one. */
interface SlotNews {
  readonly task: Task
  readonly cause: Cause
  readonly isStopped: boolean
  created?: Task
}

export function hostnameOf(reader: Reader, nodeId: string | undefined): string | undefined {
  const node = reader.get("nodes", nodeId ?? "")
  return node && nodeName(node)
}

/**
 * An event for each task that a cycle has stopped, with its replacement, and for each that it created because of an
 * incident. The events are limited per service and per cycle. The tasks that a revision adds have none: the deploy's
 * own event stands for them.
 */
export function* taskEvents(tx: Transaction): Work<ReadonlyArray<TaskEvent>> {
  const news: Array<SlotNews> = []
  const stops = new Map<string, SlotNews>()
  const counts = new Map<string, number>()
  const removed = new Map<string, string>()
  const hasRoom = ({ ServiceID }: Task): boolean => {
    const count = counts.get(ServiceID) ?? 0
    counts.set(ServiceID, count + 1)
    return count < limits.historyEventsPerService && news.length < limits.historyEventsPerCycle
  }
  const created: Array<Task> = []
  yield* scan(tx.steps, (step) => {
    if (step.table === "services" && step.before && !step.after) removed.set(step.id, step.before.Spec.Name)
    if (step.table !== "tasks") return
    if (step.before === undefined && step.after) created.push(step.after)
    const cause = stopCause(step)
    if (cause === undefined || step.before === undefined || !hasRoom(step.before)) return
    const stop = { task: step.before, cause, isStopped: true }
    news.push(stop)
    stops.set(slotKey(step.before), stop)
  })
  for (const task of created) {
    yield
    const stop = stops.size === 0 ? undefined : stops.get(slotKey(task))
    if (stop) stop.created = task
    else if (typeof task.Cause === "object" && hasRoom(task))
      news.push({ task, cause: task.Cause, isStopped: false, created: task })
  }
  return news.map((one) => eventOf(tx, one, removed))
}

/** Why this write stops a task; undefined if it does not. */
function stopCause({ before, after }: AppliedTo<"tasks">): Cause | undefined {
  if (before === undefined || before.DesiredState === after?.DesiredState || !isDesiredRunning(before)) return undefined
  // The tasks of global services are deleted at once when their node is removed.
  return after === undefined ? before.Status.Failure : after.StopCause
}

function eventOf(reader: Reader, news: SlotNews, removed: ReadonlyMap<string, string>): TaskEvent {
  const { task, cause, isStopped, created } = news
  const { ServiceID } = task
  const service =
    reader.get("services", ServiceID)?.Spec.Name ??
    removed.get(ServiceID) ??
    specRecordOf(reader, task)?.ServiceName ??
    ServiceID
  return {
    Kind: "task",
    ServiceID,
    Service: service,
    Task: slotName(reader, service, task),
    ...(isStopped && { Stopped: reference(reader, task) }),
    ...(isStopped && typeof cause === "object" && task.Status.WasStopped && { WasStopped: true }),
    ...(isStopped && !wasReady(task) && { UnreadySince: Math.floor(startDueAt(reader, task)) }),
    // The new task is read again, because the scheduler may have given it a node since it was created.
    ...(created && { Created: reference(reader, reader.get("tasks", created.ID) ?? created) }),
    Cause: cause,
  }
}

function reference(reader: Reader, { ID, NodeID, Status }: Task): TaskReference {
  const node = hostnameOf(reader, NodeID) ?? Status.Failure?.Node
  return node === undefined ? { ID } : { ID, Node: node }
}
