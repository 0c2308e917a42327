import { changeSetHead } from "../../../core/store/change.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import type { Message } from "../../../raft/index.ts"
import type { Envelope } from "../../protocol/envelope.ts"

/** Bytes before the change set of a snapshot: the index of the last entry. */
const snapshotHead_bytes = 8

const headOf = (format: number): Uint8Array => new TextEncoder().encode(changeSetHead(format))

const startsWith = (data: Uint8Array, from: number, head: Uint8Array): boolean =>
  head.every((byte, i) => data[from + i] === byte)

function hasHead(message: Message, head: Uint8Array): boolean {
  if (message.type === "append") return message.entries.some(({ data }) => startsWith(data, 0, head))
  return message.type === "snapshot" && message.offset === 0 && startsWith(message.data, snapshotHead_bytes, head)
}

/**
 * Returns a function that gives the reason why a message must not be sent to a manager that reads no format beyond
 * `format`. It would save the entries, get a vote for being up to date, and exit when it applies them, which could cost
 * the cluster its quorum. Without them it stays a learner.
 */
export function formatRefusal(format: number): (envelope: Envelope) => string | undefined {
  const heads = Array.from({ length: storeFormat - format }, (_, i) => headOf(format + 1 + i))
  return (envelope) =>
    envelope.kind === "raft" && heads.some((head) => hasHead(envelope.message, head))
      ? "managers of this swarm need a later release of Drydock"
      : undefined
}
