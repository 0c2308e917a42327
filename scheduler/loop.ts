import type { Instant } from "../core/instant.ts"
import type { Random } from "../core/random.ts"
import type { Applied } from "../core/store/change.ts"
import type { Transaction } from "../core/store/transaction.ts"
import type { Work } from "../core/work.ts"

/** Input of a control loop for one cycle. */
export interface CycleInput {
  readonly now: Instant
  readonly tx: Transaction
  /**
   * Every write since this loop's last turn ended, except its own, in order. Empty on the first turn, in which the loop
   * reads what it needs from the store.
   */
  readonly changes: ReadonlyArray<Applied>
  readonly first: boolean
  readonly random: Random
}

/**
 * One of the leader's control loops. It exists as long as the leadership and may keep state, because everything it sees
 * is or will be committed. The first turn after an election may scan the whole cluster; later turns only handle changes
 * and due timers.
 */
export interface ControlLoop {
  readonly name: string
  /**
   * Runs the loop once. It yields after each object, so that a long turn is spread over many steps. Nothing else writes
   * in between.
   */
  turn(turn: CycleInput): Work<void>
  /** When a timer of the loop is due. */
  nextWake(): Instant | undefined
}
