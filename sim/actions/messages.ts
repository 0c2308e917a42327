import type { Message } from "../../raft/index.ts"
import { type MessageFault, messageEffects } from "../network/message-faults.ts"
import { integer, millis, oneOf, optional, share } from "./fields.ts"
import type { Row } from "./row.ts"

export const messageTypes: ReadonlyArray<Message["type"]> = [
  "pre-vote",
  "pre-vote-reply",
  "vote",
  "vote-reply",
  "append",
  "append-reply",
  "heartbeat",
  "heartbeat-reply",
  "snapshot",
  "snapshot-reply",
  "timeout-now",
  "read-index",
  "read-index-reply",
]

/** Faults of single Raft messages, which are the same in clusters and in groups. */
export const messageRow: Row<MessageFault> = {
  fields: {
    message: oneOf(["any", ...messageTypes]),
    effect: oneOf(messageEffects),
    count: integer(1),
    share: optional(share),
    late_ms: optional(millis),
  },
  kind: "message",
  weight: 3,
  samples: {
    // Votes and appends decide safety, so they are drawn more often.
    message: ["any", "any", "any", "vote-reply", "vote-reply", "append", "append", "append-reply", ...messageTypes],
    effect: messageEffects,
    count: [1, 5, 20, 100],
    share: [1, 0.5],
    late_ms: [20, 300, 2_000],
  },
}
