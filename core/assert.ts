import { InvariantViolation } from "./errors.ts"

/**
 * Throws InvariantViolation unless a fact holds that the code cannot continue without. If it could continue, use
 * `checkInvariant` of store/assertions.ts, which never stops a rollback. `message` says what is wrong. Users see it, so
 * it must not contain secrets.
 */
export function assert(holds: boolean, message: string, state?: unknown): asserts holds {
  if (!holds) throw new InvariantViolation(message, state)
}
