import type { NodeEvent } from "../../core/model/history.ts"
import { type Node, nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { isTerminal, isToRun } from "../../core/model/task-state.ts"
import type { Change } from "../../core/store/change.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import { describeNodeEvent } from "./history/words.ts"

/** The number of changes that a summary names. The rest are only counted. */
export const named_max = 3

/** The changes that describe an entry. */
export interface NamedChanges {
  /** The first few of the `count` changes, which the summary names. */
  readonly named: ReadonlyArray<Change>
  readonly count: number
  /** What the entry adds to the history of the named nodes. */
  readonly nodeEvents: ReadonlyArray<NodeEvent>
}

/**
 * What the changes of a log entry do, in one line: "create service web, web.1 assigned to worker2". An entry holds
 * objects as they are afterwards, so only its events of the history say which field changed.
 */
export function summarizeChanges({ named, count, nodeEvents }: NamedChanges, store: ClusterStore): string {
  const more = count - named.length
  return `${named.map((change) => summarize(change, nodeEvents, store)).join(", ")}${more > 0 ? ` and ${more} more` : ""}`
}

function summarize(change: Change, nodeEvents: ReadonlyArray<NodeEvent>, store: ClusterStore): string {
  const noun = change.table.slice(0, -1)
  if (change.op === "delete") return `remove ${noun} ${change.id.slice(0, 12)}`
  if (change.table === "tasks") return summarizeTask(change.object, store)
  if (change.table === "nodes") return summarizeNode(change.object, nodeEvents)
  const { object } = change
  const verb = "CreatedAt" in object && object.CreatedAt === object.UpdatedAt ? "create" : "update"
  const name = "Spec" in object && "Name" in object.Spec ? ` ${object.Spec.Name}` : ""
  return `${verb} ${noun}${name}${change.table === "services" ? updateState(change.object) : ""}`
}

function summarizeNode({ ID, Spec, Status, Description }: Node, events: ReadonlyArray<NodeEvent>): string {
  const own = events.filter(({ NodeID }) => NodeID === ID)
  if (own.length > 0) return own.map((event) => describeNodeEvent(event).What).join(", ")
  if (Description.Hostname === "") return "add a node"
  const availability = Spec.Availability === "active" ? "" : `, ${Spec.Availability}`
  return `update node ${Description.Hostname} (${Spec.Role}, ${Status.State}${availability})`
}

const updateState = ({ UpdateStatus }: Service): string =>
  UpdateStatus?.State === undefined ? "" : ` (${UpdateStatus.State.replace("_", " ")})`

function summarizeTask({ ServiceID, Slot, NodeID, Status, DesiredState }: Task, store: ClusterStore): string {
  const service = store.get("services", ServiceID)?.Spec.Name ?? "task"
  const name = Slot ? `${service}.${Slot}` : service
  const node = NodeID === undefined ? undefined : store.get("nodes", NodeID)
  const place = node === undefined ? "" : ` ${Status.State === "assigned" ? "to" : "on"} ${nodeName(node)}`
  const isStopping = !isToRun(DesiredState) && !isTerminal(Status.State)
  if (isStopping) return `stop ${name}${node === undefined ? "" : ` on ${nodeName(node)}`}`
  return `${name} ${Status.State === "shutdown" ? "shut down" : Status.State}${place}`
}
