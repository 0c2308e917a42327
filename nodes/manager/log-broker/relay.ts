import type { Instant } from "../../../core/instant.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { ManagerAddress } from "../../protocol/dispatcher.ts"
import type { LogBatchMessage, LogMember, LogMessage, LogSelector } from "../../protocol/log-broker.ts"
import type { Peer } from "../../protocol/peer.ts"
import { taskName } from "../controlapi/render-task.ts"
import type { Dispatcher } from "../dispatcher/dispatcher.ts"
import { type Dispatch, toAgent } from "../dispatcher/session.ts"
import type { ManagerOutput } from "../io.ts"

/** The leader's response to a message from the reader's manager. The leader keeps no state. */
export interface RelayedOrders {
  readonly orders: ReadonlyArray<Dispatch>
  readonly answer?: LogMessage
}

export interface RelayContext {
  readonly store: Reader
  readonly dispatcher: Pick<Dispatcher, "hasSession" | "isWorthWaitingFor">
  readonly now: Instant
}

export function relay(context: RelayContext, reader: string, message: LogMessage): RelayedOrders {
  switch (message.type) {
    case "subscribe":
      return subscribe(context, reader, message)
    case "unsubscribe":
      return { orders: message.nodes.map((to) => ({ to, message: { type: "logs-end", id: message.id } })) }
    case "ack":
      return {
        orders: [{ to: message.nodeId, message: { type: "log-ack", id: message.id, ack: message.ack } }],
      }
    default:
      return { orders: [] }
  }
}

function subscribe(
  { store, dispatcher, now }: RelayContext,
  reader: string,
  { id, selector, options, read }: Extract<LogMessage, { readonly type: "subscribe" }>,
): RelayedOrders {
  const members = membersOf(store, selector).map((member) => ({
    ...member,
    reachable: dispatcher.hasSession(member.nodeId),
    isAwaited: dispatcher.isWorthWaitingFor(now, member.nodeId),
  }))
  const byNode = new Map<string, Array<LogMember>>()
  for (const member of members) {
    if (member.reachable) byNode.set(member.nodeId, [...(byNode.get(member.nodeId) ?? []), member])
  }
  const orders = [...byNode].map(([to, members]): Dispatch => {
    const tasks = members.map(({ taskId }) => {
      const position = read[taskId]
      return { taskId, ...(position && { read: position }) }
    })
    return { to, message: { type: "logs", id, reader, tasks, options } }
  })
  const gone =
    selector.services.every((service) => store.get("services", service) === undefined) &&
    selector.tasks.every((task) => store.get("tasks", task) === undefined)
  return { orders, answer: { type: "members", id, members, gone } }
}

/** The selected tasks that have a node. */
function membersOf(store: Reader, selector: LogSelector): ReadonlyArray<Omit<LogMember, "reachable" | "isAwaited">> {
  const tasks = [
    ...selector.services.flatMap((service) => store.find("tasks", "service", service)),
    ...selector.tasks.flatMap((task) => store.get("tasks", task) ?? []),
  ]
  return tasks.flatMap((task) => {
    if (task.NodeID === undefined) return []
    return {
      taskId: task.ID,
      serviceId: task.ServiceID,
      nodeId: task.NodeID,
      name: taskName(store, task),
      hostname: store.get("nodes", task.NodeID)?.Description.Hostname ?? task.NodeID,
    }
  })
}

/** The leader's reaction to a reader's manager: orders for agents, and an answer. */
export function replyToReader(
  context: RelayContext,
  reader: string,
  message: LogMessage,
): ReadonlyArray<ManagerOutput> {
  const { orders, answer } = relay(context, reader, message)
  return [...orders.map(toAgent), ...(answer ? [toManager(reader, answer)] : [])]
}

/** Passes an agent's log lines on to the reader's manager. */
export function relayBatch(
  managers: ReadonlyArray<ManagerAddress>,
  from: Peer,
  { id, reader, batch }: LogBatchMessage,
): ReadonlyArray<ManagerOutput> {
  if (!managers.some(({ nodeId }) => nodeId === reader)) return []
  return [toManager(reader, { type: "batch", id, nodeId: from.id, batch })]
}

const toManager = (to: string, message: LogMessage): ManagerOutput => ({
  type: "send",
  to,
  envelope: { kind: "logs", message },
})
