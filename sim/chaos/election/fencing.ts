import type { Millis } from "../../../core/instant.ts"

/** A node begins to lead with a token. */
export interface Grant {
  readonly leader: string
  readonly token: number
  readonly at_ms: Millis
  /** The token existed by then. That may be long before `at_ms`, if a reply or a vote was late. */
  readonly issuedBy_ms: Millis
}

/**
 * Why a token fences nothing; undefined if it does. A node that learns late of an old grant is no fault of the tokens:
 * stopping it is what they are for.
 */
export function fencingError({ leader, token, issuedBy_ms }: Grant, earlier: ReadonlyArray<Grant>): string | undefined {
  const rival = earlier.findLast((grant) =>
    grant.token === token ? grant.leader !== leader : grant.token > token && grant.at_ms <= issuedBy_ms,
  )
  return rival && `${leader} got the token ${token} after ${rival.leader} had led with ${rival.token}`
}

/** A message of the store that a node has got. */
export interface StoreNews {
  readonly sentAt: Millis
  readonly text: string
}

/**
 * When the store first told the node this token, or else anything last. A node may make more requests between getting
 * its token and leading. Numbers after `$` and `*` are lengths in Redis's protocol.
 */
export function toldAt(token: number, news: ReadonlyArray<StoreNews>): Millis | undefined {
  const first = news.find(({ text }) => text.match(/[$*-]?\d+(\.\d+)?/g)?.includes(String(token)))
  return (first ?? news.at(-1))?.sentAt
}
