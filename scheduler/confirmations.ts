import type { Instant } from "../core/instant.ts"

/**
 * Whether the store has everything that a node knew about its tasks at `since`, on the leader's monotonic clock. If
 * not, the call also asks the node to confirm. This matters because a task that the store shows as running may have
 * crashed on a silent host.
 */
export type HasConfirmed = (nodeId: string, since: Instant) => boolean

/** The nodes' confirmations that the store is up to date on their tasks. Only the leader has them. */
export interface Confirmations {
  readonly hasConfirmed: HasConfirmed
  /** The number of requested confirmations that have arrived. Each triggers a control cycle. */
  readonly answers: number
}

/** Confirmations for previews, whose nodes report at once. */
export const allConfirmed: Confirmations = { hasConfirmed: () => true, answers: 0 }
