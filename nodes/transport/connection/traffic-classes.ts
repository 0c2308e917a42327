import type { Message } from "../../../raft/index.ts"
import type { Envelope } from "../../protocol/envelope.ts"
import { wireLimits } from "../limits.ts"

/**
 * Each class has its own queue on a link, in which its envelopes keep their order.
 *
 * - `urgent`: heartbeats, votes, and what starts or ends a session. They wait for nothing else.
 * - `control`: reports, acknowledgements, leases, and small requests.
 * - `entries`: Raft's log and snapshots.
 * - `bulk`: assignments, and large requests and answers.
 * - `content`: chunks of images, and lines of logs.
 */
export type TrafficClass = "urgent" | "control" | "entries" | "bulk" | "content"

export function classOf(envelope: Envelope, bytes: number): TrafficClass {
  const isSmall = bytes <= wireLimits.part_bytes_min
  const urgent = isSmall ? "urgent" : "control"
  switch (envelope.kind) {
    case "raft":
      return envelope.message.type === "append" || envelope.message.type === "snapshot" ? "entries" : urgent
    case "agent": {
      const { message } = envelope
      if (message.type === "log-batch") return "content"
      // A daemon exits once its stop is acknowledged, so that heartbeat must not overtake its statuses.
      return message.type === "heartbeat" && !message.stopping ? urgent : "control"
    }
    case "dispatch":
      if (envelope.message.type === "assignments") return "bulk"
      return aboutSessions.has(envelope.message.type) ? urgent : "control"
    case "logs":
      return envelope.message.type === "batch" ? "content" : "control"
    case "fetched":
      return "content"
    default:
      return isSmall ? "control" : "bulk"
  }
}

const aboutSessions: ReadonlySet<string> = new Set(["redirect", "session", "session-lost", "heartbeat-ack"])

/** A key that is equal for an envelope and its repetitions. Undefined if it is never repeated, or always small. */
export function repetitionKey(envelope: Envelope): string | undefined {
  switch (envelope.kind) {
    case "raft":
      return raftKey(envelope.message)
    case "forward":
      return `forward ${envelope.id}`
    case "forwarded":
      return `${envelope.outcome.type} ${envelope.id}`
    case "fetched":
      return `${envelope.answer.outcome} ${envelope.answer.key}`
    case "agent":
    case "dispatch":
    case "logs":
      return messageKey(envelope.message)
    default:
      return undefined
  }
}

function raftKey(message: Message): string | undefined {
  if (message.type === "snapshot") return `snapshot ${message.term} ${message.snapshot.index} ${message.offset}`
  if (message.type !== "append") return undefined
  // A repeated probe may have further entries. They follow once the first one is answered.
  return `append ${message.term} ${message.prevIndex} ${message.entries.length > 0 ? "entries" : message.commit}`
}

function messageKey(
  message: Extract<Envelope, { readonly kind: "agent" | "dispatch" | "logs" }>["message"],
): string | undefined {
  switch (message.type) {
    case "assignments":
      return `assignments ${message.session} ${message.sequence} ${message.page?.index ?? 0}`
    case "statuses":
    case "attachments":
      return `${message.type} ${message.session} ${message.batch}`
    case "log-batch":
    case "batch":
      return `${message.type} ${message.batch.batchId}`
    case "subscribe":
    case "members":
      return `${message.type} ${message.id}`
    default:
      return undefined
  }
}
