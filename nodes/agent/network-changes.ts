import { limits } from "../../core/limits.ts"
import { digestOf } from "../network/digest.ts"
import { noChanges, type RecordChanges } from "../network/record.ts"
import type { NetworkView } from "../network/view.ts"
import type { AgentMessage, AssignmentMessage } from "../protocol/dispatcher.ts"

type Registration = Extract<AgentMessage, { readonly type: "register" }>

/** Adds digests of the node's network records to a registration, so that the leader can skip unchanged networks. */
export function withDigests(message: Registration, view: NetworkView): Registration {
  const known = [...view.byNetwork()].slice(0, limits.networkDigestsPerNode)
  if (known.length === 0) return message
  return { ...message, networks: Object.fromEntries(known.map(([id, records]) => [id, digestOf(records)])) }
}

/** The network changes in a message, plus the known records of networks that it lists as unchanged. Undefined: none. */
export function networkChangesIn(
  { networks = noChanges, unchanged = [], complete }: AssignmentMessage,
  view: NetworkView,
): RecordChanges | undefined {
  const known = unchanged.length > 0 ? view.byNetwork() : undefined
  const kept = unchanged.flatMap((id) => known?.get(id) ?? [])
  if (kept.length > 0) return { ...networks, put: [...networks.put, ...kept] }
  return complete || networks !== noChanges ? networks : undefined
}

/** The messages whose network changes the host has not applied yet. */
export class UnappliedChanges {
  readonly #messages: Array<Pick<AssignmentMessage, "session" | "sequence">> = []

  add({ session, sequence }: AssignmentMessage): void {
    this.#messages.push({ session, sequence })
  }

  /** The host has applied the oldest message. Returns that message's session. */
  applied(): string | undefined {
    return this.#messages.shift()?.session
  }

  /**
   * The `applied` field of an acknowledgement: the sequence before the first unapplied message. Empty if all are
   * applied.
   */
  confirmation(session: string): { readonly applied?: number } {
    const [first] = this.#messages
    return first ? { applied: first.session === session ? first.sequence - 1 : 0 } : {}
  }
}
