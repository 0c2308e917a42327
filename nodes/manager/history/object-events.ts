import type { Actor, DeployEvent, NodeEvent, ServiceEvent, TaskEvent } from "../../../core/model/history.ts"
import { type Node, nodeName } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import type { VolumeUser } from "../../../core/model/volume.ts"
import type { AppliedTo } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { failedTask, onNode } from "../../../scheduler/causes.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import { hostOf } from "../../../scheduler/volumes/records.ts"
import { liveUsers } from "../../../scheduler/volumes/users.ts"
import { isStopped } from "../dispatcher/node-records.ts"

/** The events of one write to a service. `by` is the sender, if a request made it. */
export function serviceEvents(
  reader: Reader,
  { id, before, after }: AppliedTo<"services">,
  by: Actor | undefined,
): ReadonlyArray<DeployEvent | ServiceEvent> {
  const subject = { ServiceID: id, Service: (after ?? before)?.Spec.Name ?? "" }
  if (after === undefined) return [{ Kind: "service", ...subject, Action: "removed", ...(by && { By: by }) }]
  if (after.Deploy !== undefined && after.Deploy.Revision !== before?.Deploy?.Revision)
    return [{ Kind: "deploy", ...subject, Deploy: after.Deploy }]
  const state = after.UpdateStatus?.State
  if (state === undefined || state === before?.UpdateStatus?.State) return []
  if (state === "updating" || state === "rollback_started") return []
  return [{ Kind: "service", ...subject, Action: state, ...pausedBy(reader, after) }]
}

/** The failed task that has paused an update. Swarm's message for a paused update ends with that task's ID. */
export function pausedBy(reader: Reader, { Spec, UpdateStatus }: Service): Pick<ServiceEvent, "Failed"> {
  const task = reader.get("tasks", UpdateStatus?.Message?.split(" ").at(-1) ?? "")
  return task ? { Failed: failedTask(reader, Spec.Name, task) } : {}
}

/** The events for the tasks that have started without their data, according to one write to a volume. */
export function volumeEvents(reader: Reader, { id, before, after }: AppliedTo<"volumes">): ReadonlyArray<TaskEvent> {
  const isNews = ({ Service, DataOn }: VolumeUser): boolean =>
    DataOn !== undefined && !before?.Users.some((user) => user.Service === Service && user.DataOn === DataOn)
  if (!after?.Users.some(isNews)) return []
  return liveUsers(reader, after).flatMap(({ user, service, tasks }): ReadonlyArray<TaskEvent> => {
    if (!isNews(user)) return []
    // The task may have ended already.
    const task = tasks.find(({ NodeID }) => NodeID === user.Node)
    const Task = `${user.Service}.${task?.Slot ?? user.Slot ?? 1}`
    const Created = { ID: task?.ID ?? "", Node: hostOf(reader, user.Node) }
    const Cause = { ...onNode("volume-left", reader.get("nodes", user.DataOn ?? "")), Detail: id }
    return [{ Kind: "task", ServiceID: service.ID, Service: user.Service, Task, Created, Cause }]
  })
}

type NodeNews = Pick<NodeEvent, "Action" | "Detail">

/** The events of one write to a node. */
export function nodeEvents({ id, before, after }: AppliedTo<"nodes">, by: Actor | undefined): ReadonlyArray<NodeEvent> {
  if (before === undefined) return []
  const news: ReadonlyArray<NodeNews> = after
    ? [...statusNews(before, after), ...specNews(before, after)]
    : [{ Action: "removed" }]
  const name = nodeName(after ?? before)
  return news.map((one) => ({ Kind: "node", NodeID: id, Node: name, ...one, ...(by && { By: by }) }))
}

function statusNews(before: Node, after: Node): ReadonlyArray<NodeNews> {
  // A node has no host name until it first registers.
  if (before.Description.Hostname === "" && after.Description.Hostname !== "")
    return [{ Action: "joined", Detail: after.Spec.Role }]
  const { State, Detail, Message } = after.Status
  if (State === before.Status.State) return []
  if (State === "down") return [{ Action: "down", ...(Detail && { Detail }) }]
  if (State === "disconnected") return [{ Action: "disconnected", ...(Message && { Detail: Message }) }]
  if (isStopped(after.Status)) return [{ Action: "stopped" }]
  // After each election all nodes are unknown for a moment, which is not worth an event.
  const wasOut = before.Status.State !== "unknown" || isStopped(before.Status) || before.Status.RefusedRelease
  return State === "ready" && wasOut ? [{ Action: "ready" }] : []
}

function specNews({ Spec: before }: Node, { Spec: after }: Node): ReadonlyArray<NodeNews> {
  if (before === after) return []
  const news: Array<NodeNews> = []
  if (before.Availability !== after.Availability) news.push({ Action: after.Availability })
  if (before.Role !== after.Role) news.push({ Action: after.Role === "manager" ? "promoted" : "demoted" })
  if (!isEqualSpec(Object.entries(before.Labels).sort(), Object.entries(after.Labels).sort()))
    news.push({ Action: "labelled" })
  return news
}
