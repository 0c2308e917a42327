import { isSpared } from "../../../core/model/health.ts"
import type { Cause, HistoryRecord, NodeEvent } from "../../../core/model/history.ts"
import { stoppedReplicaAdvice } from "../../../core/model/lifecycle.ts"
import { newLeaderMessage, nodeName } from "../../../core/model/node.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import { type Reader, specOf, specRecordOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { endOf, slotName } from "../../../scheduler/causes.ts"
import { hasCompleted } from "../../../scheduler/condition/slot.ts"
import { writtenSources } from "../../../scheduler/data/sharing.ts"
import { awaitsUpload } from "../../../scheduler/dependencies/run-once.ts"
import { mayRestart } from "../../../scheduler/orchestrator/restart-policy.ts"
import { isDesiredRunning, newestOf } from "../../../scheduler/tasks.ts"
import type { Statement, WhyStatement } from "../../protocol/history.ts"
import {
  deployFinder,
  foldRepeats,
  hasStarted,
  hasWaited,
  joinedNodeOf,
  recordsOfService,
  showRecord,
} from "./records.ts"
import { hostnameOf } from "./task-events.ts"
import { because, describeDeploy, describeReplacement } from "./words.ts"

export const main = (statement: Statement): WhyStatement => ({ ...statement, Depth: 0 })
export const detail = (statement: Statement): WhyStatement => ({ ...statement, Depth: 1 })

export const serviceNameOf = (reader: Reader, task: Task): string =>
  reader.get("services", task.ServiceID)?.Spec.Name ?? specRecordOf(reader, task)?.ServiceName ?? task.ServiceID

export const taskName = (reader: Reader, task: Task): string => slotName(reader, serviceNameOf(reader, task), task)

function causePart(reader: Reader, task: Task, cause: Cause): ReturnType<typeof because> {
  const service = serviceNameOf(reader, task)
  return because(
    { ServiceID: task.ServiceID, Service: service },
    joinedNodeOf(reader, cause) ?? cause,
    deployFinder(reader, service),
  )
}

/** Why a task was created. `all` has the names of several tasks with that cause, this one included. */
export function creationOf(reader: Reader, task: Task, all?: string): Statement {
  const name = taskName(reader, task)
  const node = hostnameOf(reader, task.NodeID)
  const { Cause } = task
  const isReplacement = typeof Cause === "object" && Cause.Type !== "node-available"
  const isMove = isReplacement && all === undefined && Cause.Node !== node
  const At = isMove && hasWaited(task) ? task.Status.Timestamp : task.CreatedAt
  let What = `${name} was created${node ? ` on ${node}` : ""}`
  if (all !== undefined) What = `${all} were ${isReplacement ? "replaced" : "created"}`
  else if (isReplacement)
    What = describeReplacement(name, Cause, Cause.Node, isMove && !hasStarted(task) ? undefined : node)
  if (Cause === undefined) return { What: `${What}, before causes were recorded,`, At, Level: "info" }
  return { What, At, ...causePart(reader, task, Cause), ...(all === undefined && repeatsOf(reader, task)) }
}

/** How often the incident that created this task has happened in its slot. */
function repeatsOf(reader: Reader, task: Task): Pick<Statement, "Repeated"> {
  if (typeof task.Cause !== "object") return {}
  const runs = foldRepeats(recordsOfService(reader, serviceNameOf(reader, task), ["deploys", "incidents"]))
  const run = runs.find(({ last: { Event } }) => Event.Kind === "task" && Event.Created?.ID === task.ID)
  return run && run.count > 1 ? { Repeated: { Count: run.count, Since: run.since } } : {}
}

/** For each type of incident that a change of a node causes: the action of the node's event in the history. */
const nodeActions: Readonly<Record<string, NodeEvent["Action"]>> = {
  "node-drained": "drain",
  "node-removed": "removed",
  constraint: "labelled",
}

/**
 * The deploy or other request that led to a task's cause, if the cluster still knows it. `at` is when the cause took
 * effect.
 */
export function originOf(reader: Reader, task: Task, cause: Cause | undefined, at: string): ReadonlyArray<Statement> {
  if (cause === undefined) return []
  const service = serviceNameOf(reader, task)
  if (typeof cause === "number") {
    const deploy = deployFinder(reader, service)(task.ServiceID, cause)
    return deploy ? [describeDeploy(service, deploy)] : []
  }
  const isOrigin = ({ Event, CreatedAt }: HistoryRecord): boolean => {
    if (Date.parse(CreatedAt) > Date.parse(at)) return false
    if (Event.Kind === "rebalance") return cause.Type === "rebalance" && cause.Detail === undefined
    if (Event.Kind === "service")
      return cause.Type === "service-removed" && Event.Service === service && Event.Action === "removed"
    return Event.Kind === "node" && Event.Node === cause.Node && Event.Action === nodeActions[cause.Type]
  }
  const hasOrigin = cause.Type in nodeActions || cause.Type === "rebalance" || cause.Type === "service-removed"
  const record = hasOrigin ? [...reader.all("history")].findLast(isOrigin) : undefined
  return record ? [showRecord(reader, record)] : []
}

/** Whether a task does what it should: it runs on a node that is ready, or it has completed. */
export function isWell(reader: Reader, task: Task): boolean {
  const { State } = task.Status
  if (State === "complete") {
    const spec = reader.get("services", task.ServiceID)?.Spec
    return spec !== undefined && hasCompleted(spec, task) && task.Status.Failure === undefined
  }
  return (
    State === "running" &&
    !isSpared(task) &&
    isDesiredRunning(task) &&
    reader.get("nodes", task.NodeID ?? "")?.Status.State === "ready"
  )
}

/** What a task does now, or how it has ended. */
export function stateOf(reader: Reader, task: Task): Statement {
  const name = taskName(reader, task)
  const node = reader.get("nodes", task.NodeID ?? "")
  const on = node ? ` on ${nodeName(node)}` : ""
  const { State, Err, Timestamp } = task.Status
  if (isWell(reader, task) && State === "complete")
    return { What: `${name} completed${on}`, At: Timestamp, Level: "info" }
  if (isWell(reader, task)) return { What: `${name} is running${on}`, Level: "info" }
  if (!isDesiredRunning(task) || isTerminal(State)) {
    const cause = task.StopCause ?? (isTerminal(State) && State !== "shutdown" ? endOf(task, node) : undefined)
    const end = isTerminal(State) ? { What: `${name} stopped`, At: Timestamp } : { What: `${name} was told to stop` }
    return { ...end, ...(cause === undefined ? { Level: "info" } : causePart(reader, task, cause)) }
  }
  if (node && node.Status.State !== "ready") {
    const { State: state, Message } = node.Status
    // Docker's message for this case does not fit into a sentence.
    const isAwaited = Message === newLeaderMessage
    const Because = isAwaited ? "the node has not connected to the new leader yet" : (Message ?? `the node is ${state}`)
    return { What: `the state of ${name}${on} is unknown`, Because, Level: "warning" }
  }
  if (isSpared(task)) {
    const What = `${name} is unhealthy${on}, and was not stopped`
    return { What, Because: "a command of 'exec' was running in it", Level: "warning" }
  }
  if (Err) return { What: `${name} is ${State}: ${Err}`, Level: "warning" }
  return { What: `${name} ${progressOf(reader, task, on)}`, Level: "info" }
}

function progressOf(reader: Reader, task: Task, on: string): string {
  const { State } = task.Status
  if (task.WaitsFor) return "is waiting for the nodes to report where its volumes are"
  if (awaitsUpload(reader, task)) return `is waiting${on} for the upload of its image`
  if (State === "preparing") return `is pulling its image or creating its container${on}`
  if (task.DesiredState === "ready") return `is waiting${on} for its restart delay, or for the old task to stop`
  const [test = "NONE"] = specOf(reader, task)?.ContainerSpec?.Healthcheck?.Test ?? []
  if (State === "starting" && test !== "NONE") return `is starting${on}: its health check has not passed yet`
  return `is ${State}${on}`
}

/**
 * The statement that a task was the last of its slot, and that its restart policy leaves the slot empty, if that is so.
 */
export function abandonmentOf(reader: Reader, task: Task): ReadonlyArray<Statement> {
  if (task.DesiredState !== "shutdown" || mayRestart(reader, task) || isWell(reader, task)) return []
  if (reader.find("tasks", "slot", slotKey(task)).some(isDesiredRunning)) return []
  const What = `${taskName(reader, task)} is not replaced`
  return [{ What, Because: "its restart policy allows no further attempt", Level: "warning" }]
}

/**
 * The statements that the replica's previous container was stopped by hand, as for a backup, with advice. Empty unless
 * that is so and the container had data.
 */
export function stopByHandOf(reader: Reader, task: Task): ReadonlyArray<Statement> {
  if (typeof task.Cause !== "object" || !isDesiredRunning(task)) return []
  const last = newestOf(reader.find("tasks", "slot", slotKey(task)).filter(({ ID }) => ID !== task.ID))
  if (!last?.Status.WasStopped || last.Status.Failure) return []
  if (!last.Status.Volumes?.length && writtenSources(specOf(reader, last)?.ContainerSpec?.Mounts).length === 0)
    return []
  return [
    {
      What: "its last container was stopped through the engine, as by 'docker stop' or 'docker restart'",
      Level: "info",
    },
    { What: stoppedReplicaAdvice(serviceNameOf(reader, task)), Level: "info" },
  ]
}

/** Why a task exists, and what became of it. */
export function whyTask(reader: Reader, task: Task): ReadonlyArray<WhyStatement> {
  return [
    main(creationOf(reader, task)),
    ...originOf(reader, task, task.Cause, task.CreatedAt).map(detail),
    ...stopByHandOf(reader, task).map(detail),
    { ...main(stateOf(reader, task)), ...(hasCrashed(task) && { CrashedTask: task.ID }) },
    ...originOf(reader, task, task.StopCause, task.UpdatedAt).map(detail),
    ...(task.Status.Revived?.IsRunning
      ? [main({ What: "its container was started again, and still runs", Level: "warning" })]
      : []),
    ...abandonmentOf(reader, task).map(main),
  ]
}

export const hasCrashed = ({ Status }: Task): boolean =>
  Status.State === "failed" && Boolean(Status.ContainerStatus?.ExitCode)
