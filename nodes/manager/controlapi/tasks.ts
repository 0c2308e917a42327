import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import type { ApiTask } from "../../../core/model/responses.ts"
import { type Task, taskStates } from "../../../core/model/task.ts"
import { policyOf } from "../../../core/store/policy.ts"
import { type Reader, specRecordOf } from "../../../core/store/reader.ts"
import { isTaskDirty } from "../../../scheduler/orchestrator/update/dirty.ts"
import type { ControlContext } from "./context.ts"
import { hasLabels, hasPrefix, invalidFilterValue, isOneOf, isOneOfWords, unknownFilter, valuesOf } from "./filters.ts"
import { type Listing, listing } from "./listing.ts"
import { renderTask, taskName } from "./render-task.ts"
import type { Filters } from "./request.ts"
import { resolve } from "./resolve.ts"

const filterKeys = ["name", "id", "label", "service", "node", "desired-state", "_up-to-date", "runtime"]

export function listTasks(context: ControlContext, filters: Filters): Answer<Listing<ApiTask>> {
  const { tx } = context
  const error = unknownFilter(filters, filterKeys)
  if (error) return Result.fail(error)
  const services = idsOf(tx, "services", valuesOf(filters, "service"))
  if (Result.isFailure(services)) return Result.fail(services.failure)
  const nodes = idsOf(tx, "nodes", valuesOf(filters, "node"))
  if (Result.isFailure(nodes)) return Result.fail(nodes.failure)
  const invalidState = invalidFilterValue(filters, "desired-state", taskStates)
  if (invalidState) return Result.fail(invalidState)
  // The docker CLI waits until a removed stack has no tasks, and asks by its label alone.
  const isByLabel = filterKeys.every((key) => valuesOf(filters, key).length > 0 === (key === "label"))
  const skipsLost = isByLabel && policyOf(tx).unlistsLostTasks
  return Result.succeed(
    listing({
      reader: tx,
      objects: candidates(tx, services.success, nodes.success),
      joins: ["specs", "services", "networks", "nodes"],
      matches: (task, reader) =>
        isOneOf(task.ServiceID, services.success) &&
        isOneOf(task.NodeID ?? "", nodes.success) &&
        matches(reader, task, filters) &&
        !(skipsLost && isLostAndRemoved(reader, task)),
      render: (task, reader) => renderTask(reader, task),
    }),
  )
}

/** Whether a task's service was removed while its node is down, so that nobody can report its end. */
const isLostAndRemoved = (reader: Reader, { ServiceID, NodeID = "" }: Task): boolean =>
  reader.get("services", ServiceID) === undefined && reader.get("nodes", NodeID)?.Status.State === "down"

/** Resolves services or nodes by ID, name or prefix. An unknown one fails the request. */
function idsOf(
  reader: Reader,
  table: "services" | "nodes",
  names: ReadonlyArray<string>,
): Answer<ReadonlyArray<string>> {
  const ids: Array<string> = []
  for (const name of names) {
    const found = resolve(reader, table, name)
    if (Result.isFailure(found)) return Result.fail(found.failure)
    ids.push(found.success.ID)
  }
  return Result.succeed([...new Set(ids)])
}

/** Narrows the tasks down with an index, if a filter allows that. */
function candidates(reader: Reader, services: ReadonlyArray<string>, nodes: ReadonlyArray<string>): Iterable<Task> {
  if (services.length > 0) return services.flatMap((id) => reader.find("tasks", "service", id))
  if (nodes.length > 0) return nodes.flatMap((id) => reader.find("tasks", "node", id))
  return reader.all("tasks")
}

function matches(reader: Reader, task: Task, filters: Filters): boolean {
  return (
    hasPrefix(task.ID, valuesOf(filters, "id")) &&
    isOneOfWords(task.DesiredState, valuesOf(filters, "desired-state")) &&
    isOneOf("container", valuesOf(filters, "runtime")) &&
    (valuesOf(filters, "name").length === 0 || hasPrefix(taskName(reader, task), valuesOf(filters, "name"))) &&
    (valuesOf(filters, "label").length === 0 || hasLabels(serviceLabels(reader, task), valuesOf(filters, "label"))) &&
    (valuesOf(filters, "_up-to-date").length === 0 || isUpToDate(reader, task))
  )
}

/**
 * The labels that a task's label filters match, which are those of its service. If the service was removed, those
 * stored with the spec are used.
 */
const serviceLabels = (reader: Reader, task: Task): Readonly<Record<string, string>> =>
  reader.get("services", task.ServiceID)?.Spec.Labels ?? specRecordOf(reader, task)?.ServiceLabels ?? {}

/** Whether the task matches its service's current spec. Clients count these tasks to show an update's progress. */
function isUpToDate(reader: Reader, task: Task): boolean {
  const service = reader.get("services", task.ServiceID)
  return service !== undefined && !isTaskDirty(reader, service, task)
}

export function inspectTask(context: ControlContext, name: string): Answer<ApiTask> {
  return Result.map(resolve(context.tx, "tasks", name), (task) => renderTask(context.tx, task))
}
