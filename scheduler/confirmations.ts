import type { Instant } from "../core/instant.ts"

/**
 * Whether the store has all that a node knew of its tasks at a time of the leader's monotonic clock. If not, the node is
 * asked. A task that the store shows as running may have crashed on a silent host.
 */
export type HasConfirmed = (nodeId: string, since: Instant) => boolean

/** What nodes have confirmed. Only the leader knows. */
export interface Confirmations {
  readonly hasConfirmed: HasConfirmed
  /** The number of awaited answers that have arrived. A control cycle follows each. */
  readonly answers: number
}

/** Confirmations for previews, whose nodes report at once. */
export const allConfirmed: Confirmations = { hasConfirmed: () => true, answers: 0 }
