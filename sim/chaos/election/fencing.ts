import type { Millis } from "../../../core/instant.ts"

/** The fencing token with which a node has begun to lead. */
export interface Grant {
  readonly leader: string
  readonly token: number
  readonly at_ms: Millis
  /** The time by which the lead was granted. That may be long before `at_ms`, if a reply or a vote was late. */
  readonly issuedBy_ms: Millis
}

/**
 * Why a token fails to fence, or undefined if it is valid. A node that learns late of an old grant is no fault of the
 * tokens: they exist to stop it.
 */
export function fencingError({ leader, token, issuedBy_ms }: Grant, earlier: ReadonlyArray<Grant>): string | undefined {
  const rival = earlier.findLast((grant) =>
    grant.token === token ? grant.leader !== leader : grant.token > token && grant.at_ms <= issuedBy_ms,
  )
  return rival && `${leader} got the token ${token} after ${rival.leader} had led with ${rival.token}`
}

/** A message that a node has received from the store. */
export interface StoreNews {
  readonly sentAt: Millis
  readonly text: string
}

/**
 * When the store sent the reply that made a node the leader. That is the last one that the node has read: its token may
 * be much older than its lock. But a store grants no lock while a successor has it. Then the grant was the first reply
 * with this token, and the node has made other requests since. Numbers after `$` and `*` are lengths in Redis's protocol.
 */
export function grantedAt(token: number, news: ReadonlyArray<StoreNews>, hasSuccessor: boolean): Millis | undefined {
  const hasToken = ({ text }: StoreNews): unknown => text.match(/[$*-]?\d+(\.\d+)?/g)?.includes(String(token))
  return ((hasSuccessor && news.find(hasToken)) || news.at(-1))?.sentAt
}
