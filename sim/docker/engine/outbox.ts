import type { Instant } from "../../../core/instant.ts"
import { withFields } from "../../../core/with-fields.ts"
import type { EngineEvent } from "../../../nodes/engine/engine.ts"
import type { EngineMessage } from "../../../nodes/engine/event-message.ts"
import type { AttachmentRequest } from "../../../nodes/protocol/dispatcher.ts"
import type { SimulatedContainer } from "./containers/container.ts"
import type { ReplyOrError } from "./engine-request.ts"

export type EngineOutput =
  | { readonly type: "event"; readonly event: EngineEvent }
  | { readonly type: "reply"; readonly number: number; readonly outcome: ReplyOrError }
  /** For the agent: all addresses on overlay networks that standalone containers need. */
  | { readonly type: "attachments"; readonly requests: ReadonlyArray<AttachmentRequest> }
  /** For observers: a line of `docker events`. */
  | { readonly type: "message"; readonly message: EngineMessage }

/** Collects the output of one step: events for the agent, replies for clients, and messages for `docker events`. */
export class Outbox {
  #outputs: Array<EngineOutput> = []

  emit(event: EngineEvent): void {
    this.#outputs.push({ type: "event", event })
  }

  /** Emits an event before this step's exits, for what a container did but is noticed only at the end of the step. */
  emitBeforeExits(event: EngineEvent): void {
    const exit = this.#outputs.findIndex((output) => output.type === "event" && output.event.type === "exited")
    this.#outputs.splice(exit < 0 ? this.#outputs.length : exit, 0, { type: "event", event })
  }

  reply(number: number, outcome: ReplyOrError): void {
    this.#outputs.push({ type: "reply", number, outcome })
  }

  emitAttachments(requests: ReadonlyArray<AttachmentRequest>): void {
    this.#outputs.push({ type: "attachments", requests })
  }

  emitAll(events: ReadonlyArray<EngineEvent>): void {
    for (const event of events) this.emit(event)
  }

  /**
   * Emits a message with the attributes that Docker gives to those about a container: its labels, its image and its
   * name.
   */
  emitContainerMessage(
    at: Instant,
    container: SimulatedContainer,
    Action: string,
    more: Readonly<Record<string, string>> = {},
  ): void {
    const { Id, Image: image, Name: name, Request } = container
    this.emitMessage(at, {
      Type: "container",
      Action,
      Actor: { ID: Id, Attributes: Object.assign(withFields(Request.labels, { image, name }), more) },
    })
  }

  /** Emits the messages for a standalone container that connects to networks, or disconnects. */
  emitNetworkMessages(
    at: Instant,
    { Id, Settings, State }: SimulatedContainer,
    Action: "connect" | "disconnect",
    addresses = State.Addresses ?? [],
  ): void {
    for (const { Network: name, NetworkID: ID, AttachmentID } of Settings ? addresses : []) {
      const local = name === "none" ? "null" : name === "host" ? "host" : "bridge"
      const type = AttachmentID === undefined ? local : "overlay"
      this.emitMessage(at, { Type: "network", Action, Actor: { ID, Attributes: { container: Id, name, type } } })
    }
  }

  emitImageMessage(at: Instant, Action: string, ID: string, name = ID): void {
    this.emitMessage(at, { Type: "image", Action, Actor: { ID, Attributes: { name } } })
  }

  emitMessage(at: Instant, { Type, Action, Actor }: Pick<EngineMessage, "Type" | "Action" | "Actor">): void {
    this.#outputs.push({ type: "message", message: { Type, Action, Actor, scope: "local", at } })
  }

  /** Returns and clears the outputs since the last call. */
  take(): ReadonlyArray<EngineOutput> {
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }
}
