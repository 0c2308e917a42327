import { changeSetHead } from "../../../core/store/change.ts"
import { secondFormat } from "../../../core/store/cluster-format.ts"
import type { Message } from "../../../raft/index.ts"
import type { Envelope } from "../../protocol/envelope.ts"

/** Bytes before the change set of a snapshot: the index of the last entry. */
const snapshotHead_bytes = 8

const head = new TextEncoder().encode(changeSetHead(secondFormat.format))

const hasSecondFormat = (data: Uint8Array, from: number): boolean => head.every((byte, i) => data[from + i] === byte)

function isUnreadable(message: Message): boolean {
  if (message.type === "append") return message.entries.some(({ data }) => hasSecondFormat(data, 0))
  return message.type === "snapshot" && message.offset === 0 && hasSecondFormat(message.data, snapshotHead_bytes)
}

/**
 * Why a message must not be sent to a manager before 0.4.0. It would save entries of format 2, get a vote for being up
 * to date, and exit when it applies them, which could cost the cluster its quorum. Without them it stays a learner.
 */
export const firstFormatRefusal = (envelope: Envelope): string | undefined =>
  envelope.kind === "raft" && isUnreadable(envelope.message)
    ? `managers of this swarm need Drydock ${secondFormat.release} or later`
    : undefined
