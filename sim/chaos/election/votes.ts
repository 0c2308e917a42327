import type { Millis } from "../../../core/instant.ts"
import { shapeOf } from "./news.ts"

/** A message that a node has read. */
export interface Received {
  readonly from: string
  /** The sender's process ID, which is new at each boot. */
  readonly pid: number | undefined
  readonly sentAt: Millis
  readonly json: string
}

/** The record of a node taking the lead. */
export interface Win {
  readonly leader: string
  readonly pid: number
  readonly term: number | undefined
  readonly at_ms: Millis
  /** When the leader entered the term, if it did so before it led. */
  readonly candidacy_ms: Millis | undefined
  /** The last messages that the leader has read in the term. */
  readonly inbox: ReadonlyArray<Received>
}

/** How many messages an inbox keeps: enough for a few from every node. */
export const inbox_max = 64

/**
 * The messages that were probably votes: the message after which the node led, and each sender's last one of the same
 * shape, with its copies. The protocol is unknown, so a report quotes these messages, and no verdict depends on them.
 */
export function votesFor({ inbox }: Pick<Win, "inbox">): ReadonlyArray<Received> {
  const deciding = inbox.at(-1)
  if (deciding === undefined) return []
  const alike = inbox.filter((message) => shapeOf(message.json) === shapeOf(deciding.json))
  const lastOf = new Map(alike.map((message) => [message.from, message]))
  return alike.filter(({ from, json }) => lastOf.get(from)?.json === json)
}
