/*
 * What a failed assertion does to a leader's transaction. In tests and simulations it throws, and nothing catches it.
 * A real manager discards the piece of work that failed, notes the failure for `drydock why`, and goes on.
 *
 * Assert only while deciding, never while an entry is applied: every manager must accept what is committed. And assert
 * what a write changes, not what it finds, because an earlier release may have stored anything.
 */

import { InvariantViolation } from "../errors.ts"
import type { AssertionSubject } from "../model/cluster.ts"
import type { Work } from "../work.ts"
import type { Savepoint, Transaction } from "./transaction.ts"

/**
 * Asserts a rule that a write must keep. `message` says what is wrong. Users see it, so it must not contain secrets.
 */
export function checkInvariant(tx: Transaction, holds: boolean, message: string, state?: unknown): void {
  if (!holds) tx.failAssertion(message, state)
}

/**
 * Runs work so that a failed assertion discards only that work's writes, and makes the result undefined. What it
 * changed in memory is not undone. The same holds inside `unstoppable` work, which can continue without the discarded
 * part. Without `tx.assertions`, the failure is thrown.
 */
export function* isolated<A>(
  tx: Transaction,
  subject: AssertionSubject,
  work: Work<A>,
): Work<{ readonly value: A } | undefined> {
  const before = tx.savepoint()
  const outer = swapUnstoppable(tx, undefined)
  try {
    return { value: yield* work }
  } catch (error) {
    discard(tx, before, subject, error)
    return undefined
  } finally {
    swapUnstoppable(tx, outer)
  }
}

/** Calls `act` so that a failed assertion discards only its writes. See `isolated`. */
export function isolatedCall(tx: Transaction, subject: AssertionSubject, act: () => void): void {
  const before = tx.savepoint()
  const outer = swapUnstoppable(tx, undefined)
  try {
    act()
  } catch (error) {
    discard(tx, before, subject, error)
  } finally {
    swapUnstoppable(tx, outer)
  }
}

function discard(tx: Transaction, before: Savepoint, subject: AssertionSubject, error: unknown): void {
  if (tx.assertions === undefined || !(error instanceof InvariantViolation)) throw error
  tx.rollback(before)
  tx.assertions.note(subject, error)
}

/**
 * Runs work in which `checkInvariant` only notes a failure. It is for a user's way out of trouble: a rollback, or
 * cancelling a move.
 */
export function* unstoppable<A>(tx: Transaction, subject: AssertionSubject, work: Work<A>): Work<A> {
  const outer = swapUnstoppable(tx, subject)
  try {
    return yield* work
  } finally {
    swapUnstoppable(tx, outer)
  }
}

/** Calls `act`, in which `checkInvariant` only notes a failure. See `unstoppable`. */
export function unstoppableCall(tx: Transaction, subject: AssertionSubject, act: () => void): void {
  const outer = swapUnstoppable(tx, subject)
  try {
    act()
  } finally {
    swapUnstoppable(tx, outer)
  }
}

function swapUnstoppable(
  { assertions }: Transaction,
  subject: AssertionSubject | undefined,
): AssertionSubject | undefined {
  const outer = assertions?.unstoppable
  if (assertions) assertions.unstoppable = subject
  return outer
}
