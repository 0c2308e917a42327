import type { Answer } from "../../core/errors.ts"
import type { DiskReport } from "../../core/model/node.ts"
import type { MemberId, Message } from "../../raft/index.ts"
import type { ControlRequest } from "../manager/controlapi/request.ts"
import type { AgentMessage, DispatchMessage, ManagerRedirect } from "./dispatcher.ts"
import type { LogMessage } from "./log-broker.ts"
import type { Fetch, Fetched } from "./shipping.ts"

/** Every message between the nodes of a cluster: between managers, and between managers and agents. */
export type Envelope =
  | { readonly kind: "raft"; readonly member: MemberId; readonly message: Message }
  /** A client request from a follower to the leader, repeated until it is answered. `id` is unique for ever. */
  | { readonly kind: "forward"; readonly id: string; readonly request: ControlRequest }
  | { readonly kind: "forwarded"; readonly id: string; readonly outcome: RequestOutcome }
  | { readonly kind: "logs"; readonly message: LogMessage }
  /**
   * From a new manager to every node that may lead: it is ready to join the consensus group. Repeated until it has a
   * vote. `addr`: "ip:port".
   */
  | { readonly kind: "join"; readonly member: MemberId; readonly addr: string }
  /**
   * A manager's report on its own disk, for the other managers. It is repeated while the disk has a problem, and sent
   * once with `disk` undefined when the disk has recovered.
   */
  | { readonly kind: "disk"; readonly disk: DiskReport | undefined }
  | { readonly kind: "agent"; readonly message: AgentMessage }
  | { readonly kind: "dispatch"; readonly message: DispatchMessage }
  /** From a former manager to an agent that still takes it for one. */
  | { readonly kind: "redirect"; readonly redirect: ManagerRedirect }
  | { readonly kind: "fetch"; readonly request: Fetch }
  | { readonly kind: "fetched"; readonly answer: Fetched }

/** The outcome of a forwarded request. `undone` means that the manager does not lead, or its queue is full. */
export type RequestOutcome =
  | { readonly type: "answered"; readonly answer: Answer<unknown> }
  | { readonly type: "undone" }

/** Whether an envelope carries a dispatcher's message for the agent of its receiver. */
export const isForAgent = (envelope: Envelope): envelope is Extract<Envelope, { readonly kind: "dispatch" }> =>
  envelope.kind === "dispatch"
