import { withFields } from "../../../core/with-fields.ts"
import type { AgentMessage, DispatchMessage } from "../../protocol/dispatcher.ts"
import type { Envelope } from "../../protocol/envelope.ts"
import { raftForFirstRelease } from "./first-release-log.ts"
import { RoutesForAgent, RoutesFromLeader, type RoutesMessage } from "./first-release-routes.ts"

/**
 * The dialect for a node of 0.1.0. Such a node closes the link at a message that it does not know, exits at a log entry
 * with a table that it does not know, and exchanges published ports in its own way.
 */
export class FirstRelease {
  readonly #toAgent = new RoutesForAgent()
  readonly #fromLeader = new RoutesFromLeader()
  /** The drain that the agent has asked for since the leader's last message. */
  #draining: Extract<AgentMessage, { readonly type: "draining" }> | undefined

  send(envelope: Envelope): ReadonlyArray<Envelope> | string {
    switch (envelope.kind) {
      case "raft": {
        const message = raftForFirstRelease(envelope.message)
        return typeof message === "string" ? message : [{ ...envelope, message }]
      }
      case "forward": {
        const { request } = envelope
        if (request.op !== "node.admit" || request.joinId === undefined) return [envelope]
        return [{ ...envelope, request: withFields(request, { wish: request.joinId }) }]
      }
      case "agent":
        return this.#toLeader(envelope.message).map((message) => ({ kind: "agent", message }))
      case "dispatch": {
        const { message } = envelope
        const routes = message.type === "assignments" ? this.#toAgent.after(message) : undefined
        return routes ? [envelope, dispatched(routes)] : [envelope]
      }
      default:
        return [envelope]
    }
  }

  receive(envelope: Envelope): ReadonlyArray<Envelope> {
    if (envelope.kind === "dispatch") return [...this.#fromDispatcher(envelope.message), ...this.#drained()]
    if (envelope.kind !== "forward" || envelope.request.op !== "node.admit") return [envelope]
    const { request } = envelope
    const joinId = "wish" in request && typeof request.wish === "string" ? request.wish : undefined
    return joinId === undefined ? [envelope] : [{ ...envelope, request: { ...request, joinId } }]
  }

  #toLeader(message: AgentMessage): ReadonlyArray<AgentMessage> {
    if (message.type === "draining") this.#draining = message
    // A leader of 0.1.0 knows neither message, so both are dropped. Agents repeat their request for attachments, and a
    // later leader answers it.
    if (message.type === "draining" || message.type === "attachments") return []
    if (message.type === "heartbeat") return [withFields(message, { routes: this.#fromLeader.number })]
    if (message.type !== "assigned") return [message]
    return [{ ...message, sequence: this.#fromLeader.original(message.sequence) }]
  }

  /**
   * Confirms a drain at once. A leader of 0.1.0 tells no node that a task is to end, so there is nothing to wait for.
   */
  #drained(): ReadonlyArray<Envelope> {
    if (this.#draining === undefined) return []
    const { session, tasks } = this.#draining
    this.#draining = undefined
    return [dispatched({ type: "drained", session, tasks })]
  }

  #fromDispatcher(message: DispatchMessage | RoutesMessage): ReadonlyArray<Envelope> {
    if (message.type === "assignments") return [dispatched(this.#fromLeader.renumber(message))]
    if (message.type !== "routes") return [dispatched(message)]
    const assignments = this.#fromLeader.assignments(message)
    return assignments ? [dispatched(assignments)] : []
  }
}

/**
 * Wraps a dispatcher's message. `RoutesMessage` is not a message of this release, but only the codec sees it, which
 * writes any such message.
 */
const dispatched = (message: DispatchMessage | RoutesMessage): Envelope => ({
  kind: "dispatch",
  message: message as DispatchMessage,
})
