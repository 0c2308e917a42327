import type { MemberId, Message } from "../../raft/index.ts"
import type { AgentMessage } from "../protocol/dispatcher.ts"
import type { Envelope } from "../protocol/envelope.ts"
import type { LogMessage } from "../protocol/log-broker.ts"
import type { Peer } from "../protocol/peer.ts"
import { toAgent } from "./dispatcher/session.ts"
import { relayBatch, replyToReader } from "./log-broker/relay.ts"
import type { LogSubscriptions } from "./log-broker/subscriptions.ts"
import type { ManagerState } from "./manager-state.ts"
import { mayBeForgotten } from "./recovery.ts"
import type { RequestRouter } from "./request-router.ts"
import { forwardedRequest } from "./requests.ts"

export interface InboxOptions {
  readonly state: ManagerState
  readonly requests: RequestRouter
  readonly logs: LogSubscriptions
  /** Takes a message whose sender has proved to be that member. */
  readonly receiveRaft: (member: MemberId, message: Message) => void
}

/** Checks that the sender of a message may send it, and passes it to the responsible component. */
export class Inbox {
  readonly #options: InboxOptions

  constructor(options: InboxOptions) {
    this.#options = options
  }

  receive(from: Peer, envelope: Envelope): void {
    const { membership, store } = this.#options.state
    if (envelope.kind === "agent") this.#fromAgent(from, envelope.message)
    else if (membership.isManager(store, from)) this.#fromManager(from, envelope)
    else this.#rejectFormerManager(from, envelope)
  }

  #fromAgent(from: Peer, message: AgentMessage): void {
    const { state } = this.#options
    const { leader, membership, store } = state
    // The leader's store has every node, so an unknown sender is ignored, unless it returns after a recovery.
    if (leader && !membership.isNode(store, from)) {
      if (message.type === "log-batch" || !mayBeForgotten(store, from.id)) return
    }

    if (message.type === "log-batch") state.emit(relayBatch(membership.managers(store), from, message))
    else if (leader) state.emit(leader.dispatcher.receive(state.now, from, message).map(toAgent))
    else if (message.type !== "statuses") state.output(toAgent(membership.redirect(store, from, state.leaderId)))
  }

  #fromManager(from: Peer, envelope: Envelope): void {
    const { state, requests, receiveRaft } = this.#options
    const { membership, now } = state
    switch (envelope.kind) {
      case "raft":
        if (membership.speaksFor(from, envelope.member)) receiveRaft(envelope.member, envelope.message)
        break
      case "join":
        if (!membership.speaksFor(from, envelope.member)) break
        state.emit(membership.addPeer(from.id, envelope.addr))
        state.leader?.roles.addCandidate(now, from.id, envelope.member, envelope.addr)
        break
      case "forward":
        requests.submit(forwardedRequest(now, from.id, envelope))
        break
      case "forwarded":
        state.emit(requests.forwarder.receive(now, from.id, envelope.id, envelope.outcome))
        break
      case "disk":
        requests.disks.heard(from.id, envelope.disk)
        break
      case "logs":
        this.#receiveLogs(from, envelope.message)
    }
  }

  /** Notifies a former manager of its removal, if it still sends Raft messages. */
  #rejectFormerManager(from: Peer, envelope: Envelope): void {
    if (from.role !== "manager" || envelope.kind !== "raft" || envelope.message.type === "removed") return
    const { state } = this.#options
    const message = { type: "removed", term: state.softState.term } as const
    state.output({ type: "send", to: from.id, envelope: { kind: "raft", member: state.options.raftId, message } })
  }

  /** Handles a log message: from a reader's manager to the leader, or from the leader to a reader here. */
  #receiveLogs(from: Peer, message: LogMessage): void {
    const { state, logs } = this.#options
    const dispatcher = state.leader?.dispatcher
    if (message.type === "members" || message.type === "batch") state.emit(logs.receive(state.now, message))
    else if (dispatcher) state.emit(replyToReader({ store: state.store, dispatcher, now: state.now }, from.id, message))
  }
}
