import type { Envelope } from "../../nodes/protocol/envelope.ts"
import type { MessageView } from "../../nodes/protocol/status.ts"
import type { Message } from "../../raft/index.ts"
import type { World } from "../world/world.ts"

/** The most messages to show. More would not fit on a screen. */
const shownMessages = 60

/** The messages in flight between managers, in the order of their arrival. At most `shownMessages` are returned. */
export function messagesOf({ network }: World): ReadonlyArray<MessageView> {
  const views: MessageView[] = []
  for (const { from, to, message: packet, sentAt, at } of network.inFlight()) {
    if (views.length === shownMessages) break
    if (packet.kind !== "envelope" || from === to) continue
    const view = messageView(packet.envelope, { from, to, sentAt, arrivesAt: at })
    if (view) views.push(view)
  }
  return views
}

/** The view of a message between managers, or undefined for one between a manager and an agent. */
export function messageView(
  envelope: Envelope,
  way: Pick<MessageView, "from" | "to" | "sentAt" | "arrivesAt">,
): MessageView | undefined {
  if (envelope.kind === "raft") {
    const { message } = envelope
    return { ...way, type: message.type, term: message.term, text: textOf(message) }
  }
  if (envelope.kind === "forward") return { ...way, type: "forward", text: envelope.request.op }
  if (envelope.kind === "forwarded") return { ...way, type: "forwarded", text: envelope.outcome.type }
  return undefined
}

/** A message's content in words, without its type and term. */
function textOf(message: Message): string {
  switch (message.type) {
    case "vote":
    case "pre-vote":
      return `my log ends with #${message.lastIndex} of term ${message.lastTerm}`
    case "vote-reply":
    case "pre-vote-reply":
      return message.granted ? "granted" : "refused"
    case "append": {
      const first = message.prevIndex + 1
      const last = message.prevIndex + message.entries.length
      const entries =
        last < first ? `none after #${message.prevIndex}` : last === first ? `#${first}` : `#${first}-${last}`
      return `${entries}, commit #${message.commit}`
    }
    case "append-reply":
      return message.accepted ? `I have #${message.index}` : `I have no such #${message.index}`
    case "heartbeat":
      return `commit #${message.commit}`
    case "snapshot":
      return `up to #${message.snapshot.index}, bytes ${message.offset}-${message.offset + message.data.length} of ${message.size}`
    case "snapshot-reply":
      return `bytes from ${message.offset} on`
    case "read-index-reply":
      return `#${message.index}`
    default:
      return ""
  }
}
