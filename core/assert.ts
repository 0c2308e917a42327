import { InvariantViolation } from "./errors.ts"

/**
 * For a fact without which the code cannot go on. If it could, use `checkInvariant` of store/assertions.ts, which
 * never stops a rollback. `message` says what is wrong, and is shown to users: it must not have secrets.
 */
export function assert(holds: boolean, message: string, state?: unknown): asserts holds {
  if (!holds) throw new InvariantViolation(message, state)
}
