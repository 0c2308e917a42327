import * as Result from "effect/Result"
import { fromRfc3339, seconds } from "../../../core/instant.ts"
import type { Cause, Deploy, HistoryEvent, HistoryRecord, Incident, ServiceGroup } from "../../../core/model/history.ts"
import { nodeName } from "../../../core/model/node.ts"
import { revisionId } from "../../../core/model/revision.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { wasReady } from "../../../scheduler/condition/readiness.ts"
import { presentDeploy } from "../../../scheduler/orchestrator/revisions.ts"
import type { ShownEvent } from "../../protocol/history.ts"
import { resolve } from "../controlapi/resolve.ts"
import { hostnameOf } from "./task-events.ts"
import { describeEvent, type FindDeploy } from "./words.ts"

/** A service's records of some kinds, the oldest first. Earlier services of the same name are included. */
export const recordsOfService = (
  reader: Reader,
  name: string,
  groups: ReadonlyArray<ServiceGroup>,
): ReadonlyArray<HistoryRecord> =>
  groups.flatMap((group) => reader.find("history", "group", `${group} ${name}`)).sort(byNumber)

export const byNumber = (a: HistoryRecord, b: HistoryRecord): number => Number(a.ID) - Number(b.ID)

/**
 * Returns a function that finds a deploy in the service, its kept specs and the history. `name` finds the history of a
 * service that was removed.
 */
export const deployFinder =
  (reader: Reader, name?: string): FindDeploy =>
  (serviceId, revision): Deploy | undefined => {
    const service = reader.get("services", serviceId)
    if (service && presentDeploy(service).Revision === revision) return presentDeploy(service)
    const kept = reader.get("revisions", revisionId(serviceId, revision))
    if (kept) return kept.Deploy
    for (const { Event } of recordsOfService(reader, service?.Spec.Name ?? name ?? "", ["deploys"])) {
      if (Event.Kind === "deploy" && Event.ServiceID === serviceId && Event.Deploy.Revision === revision)
        return Event.Deploy
    }
    return undefined
  }

/** A record in words, without the changes of a deploy. */
export function showRecord(reader: Reader, record: HistoryRecord): ShownEvent {
  const event = withPresentNodes(reader, record.Event)
  const service = "Service" in event ? event.Service : undefined
  return {
    Number: Number(record.ID),
    Kind: event.Kind,
    ...(service !== undefined && { Service: service }),
    ...("Task" in event && { Task: event.Task }),
    ...("Node" in event && { Node: event.Node }),
    ...describeEvent(event, deployFinder(reader, service)),
    At: record.CreatedAt,
  }
}

/**
 * Fills in the present names of an event's nodes. The first leader is elected before it has a host name, and a task may
 * get its node after it was created. A task on another node has moved there only once it has started, and an event from
 * long before that does not say so.
 */
function withPresentNodes(reader: Reader, event: HistoryEvent): HistoryEvent {
  if (event.Kind === "election") return { ...event, Node: hostnameOf(reader, event.NodeID) ?? event.Node }
  if (event.Kind !== "task" || event.Created === undefined) return event
  const joined = joinedNodeOf(reader, event.Cause)
  if (joined)
    return {
      ...event,
      Task: `${event.Service}.${joined.Node}`,
      Created: { ...event.Created, Node: joined.Node },
      Cause: joined,
    }
  const task = reader.get("tasks", event.Created.ID)
  if (task === undefined) return event
  const node = hostnameOf(reader, task.NodeID) ?? event.Created.Node
  const isMove = event.Stopped !== undefined && event.Stopped.Node !== node
  const isKnown =
    node !== undefined && (!isMove || (hasStarted(task) && (event.Created.Node === node || !hasWaited(task))))
  return { ...event, Created: { ID: task.ID, ...(isKnown && { Node: node }) } }
}

/** Whether a task's container has been started. */
export const hasStarted = (task: Task): boolean =>
  task.Status.State === "starting" || wasReady(task) || task.Status.State === "failed"

/** The longest time from a task's creation to its start for which both count as one event. */
const start_ms_max = seconds(30)

/** Whether a running task has started long after it was created, as when it has waited for its volume. */
export const hasWaited = ({ Status, CreatedAt }: Task): boolean =>
  Status.State === "running" && fromRfc3339(Status.Timestamp) - fromRfc3339(CreatedAt) > start_ms_max

/**
 * Returns a cause with its node's name in place of the beginning of the node's ID. A node that joins gets the tasks of
 * global services before it has a host name, so their cause has only that ID.
 */
export function joinedNodeOf(reader: Reader, cause: Cause): (Incident & { readonly Node: string }) | undefined {
  if (typeof cause === "number" || cause.Type !== "node-available" || cause.Node?.length !== shortId_length)
    return undefined
  const found = resolve(reader, "nodes", cause.Node)
  return Result.isSuccess(found) ? { ...cause, Node: nodeName(found.success) } : undefined
}

const shortId_length = 12

/** A series of records that say the same: the last one, their number, and the time of the first. */
export interface Run {
  readonly last: HistoryRecord
  readonly count: number
  readonly since: string
}

/** Folds a crash loop into its last event: the same incident in the same slot, with no deploy in between. */
export function foldRepeats(records: Iterable<HistoryRecord>): ReadonlyArray<Run> {
  const runs = new Map<string, Run>()
  const deploys = new Map<string, string>()
  for (const record of records) {
    const { ID, Event, CreatedAt } = record
    if (Event.Kind === "deploy") deploys.set(Event.Service, ID)
    const key = failureKey(Event, deploys) ?? ID
    const before = runs.get(key)
    // Deleting the key first moves the run to the end of the map.
    runs.delete(key)
    runs.set(key, { last: record, count: (before?.count ?? 0) + 1, since: before?.since ?? CreatedAt })
  }
  return [...runs.values()]
}

const ownFailures: ReadonlySet<string> = new Set(["exit", "out-of-memory", "unhealthy", "pull-failed", "error"])

/** Whether a task has failed by itself, and not with its node. */
export const isOwnFailure = (cause: Cause | undefined): cause is Incident =>
  typeof cause === "object" && ownFailures.has(cause.Type)

/** A key that is equal for the events of one crash loop. `deploys` has the last deploy of each service. */
function failureKey(event: HistoryEvent, deploys: ReadonlyMap<string, string>): string | undefined {
  if (event.Kind !== "task" || !isOwnFailure(event.Cause)) return undefined
  const { Service, Task, Cause, Created } = event
  return [Task, Cause.Type, Cause.ExitCode, Created === undefined, deploys.get(Service)].join(" ")
}

export function showRun(reader: Reader, { last, count, since }: Run): ShownEvent {
  const shown = showRecord(reader, last)
  return count === 1 ? shown : { ...shown, Repeated: { Count: count, Since: since } }
}
