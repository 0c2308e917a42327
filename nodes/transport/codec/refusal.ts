import { sizeOf } from "../../../core/store/size.ts"
import type { Envelope } from "../../protocol/envelope.ts"
import { sizeOfRecords } from "../../protocol/shared-records.ts"
import { invalidField } from "./agent-message.ts"
import { fromJson, toJson } from "./json.ts"
import { kinds } from "./kinds.ts"

/**
 * Why another node would refuse this envelope, and close the link. Undefined if it would accept it. Real and simulated
 * links both ask this. A node's messages to itself pass no codec, and have no limits.
 */
export function refusalOf(envelope: Envelope): string | undefined {
  const { bytes_max } = kinds[envelope.kind]
  const fault = exceeds(envelope, bytes_max) ? `has more than ${bytes_max / 1024} KiB` : invalidContent(envelope)
  return fault && `the message "${"message" in envelope ? envelope.message.type : envelope.kind}" ${fault}`
}

function invalidContent(envelope: Envelope): string | undefined {
  if (envelope.kind === "raft" || envelope.kind === "fetched") return undefined
  if (envelope.kind !== "agent") return fromJson(envelope.kind, toJson(envelope)) ? undefined : "is invalid"
  const field = invalidField(envelope.message)
  return field && `has an invalid or too long ${field}`
}

function exceeds(envelope: Envelope, bytes_max: number): boolean {
  const bytes = sizeOfEnvelope(envelope)
  if (envelope.kind === "raft" || envelope.kind === "fetched") return bytes > bytes_max
  // JSON takes between a third and six times the estimate, so most envelopes need not be encoded.
  if (6 * bytes <= bytes_max) return false
  return bytes / 3 > bytes_max || Buffer.byteLength(JSON.stringify(toJson(envelope))) > bytes_max
}

/** An upper bound on what a binary message, or an entry in it, takes beside its data. */
const head_bytes = 64

/** About how many bytes an envelope has before it is compressed. */
export function sizeOfEnvelope(envelope: Envelope): number {
  if (envelope.kind === "fetched") return head_bytes + envelope.answer.data.length
  if (envelope.kind === "raft") {
    const { message } = envelope
    if (message.type !== "append") return head_bytes + ("data" in message ? message.data.length : 0)
    return message.entries.reduce((sum, { data }) => sum + head_bytes + data.length, head_bytes)
  }
  if (envelope.kind === "dispatch" && envelope.message.type === "assignments" && envelope.message.networks) {
    const { networks } = envelope.message
    return sizeOf({ ...envelope.message, networks: { ...networks, put: [] } }) + sizeOfRecords(networks.put)
  }
  return sizeOf(toJson(envelope))
}
