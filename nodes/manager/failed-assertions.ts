import * as Result from "effect/Result"
import { type Answer, type InvariantViolation, rpcError } from "../../core/errors.ts"
import { minutes } from "../../core/instant.ts"
import type { AssertionSubject, FailedAssertion } from "../../core/model/cluster.ts"
import { isolated, unstoppable } from "../../core/store/assertions.ts"
import type { AssertionHandler, Transaction } from "../../core/store/transaction.ts"
import type { Work } from "../../core/work.ts"
import type { ControlRequest } from "./controlapi/request.ts"
import { clusterOf } from "./controlapi/swarm.ts"

const kept_max = 10
const message_chars_max = 500

/**
 * An assertion that keeps failing is stored at most this often. Otherwise each stored record would cause another cycle.
 */
const storeAgain_ms = minutes(10)

type Failure = Omit<FailedAssertion, "At">

const keyOf = ({ Subject, Message }: Failure): string => `${Subject.Kind} ${Subject.Name} ${Message}`

/**
 * The failed assertions of a real manager, until it stores them as the leader. Simulated managers have none: they
 * throw.
 */
export class FailedAssertions {
  readonly #log: (violation: InvariantViolation) => void
  readonly #unstored = new Map<string, Failure>()

  constructor(log: (violation: InvariantViolation) => void) {
    this.#log = log
  }

  /** The handler for one transaction. */
  handler(): AssertionHandler {
    return { note: (subject, violation) => this.note(subject, violation) }
  }

  note(Subject: AssertionSubject, violation: InvariantViolation): void {
    this.#log(violation)
    const failure = { Subject, Message: violation.message.slice(0, message_chars_max) }
    if (this.#unstored.size < kept_max) this.#unstored.set(keyOf(failure), failure)
  }

  write(tx: Transaction): void {
    const cluster = this.#unstored.size > 0 ? clusterOf(tx) : undefined
    if (cluster === undefined) return
    const stored = cluster.FailedAssertions ?? []
    for (const failure of stored) if (tx.wallTime - failure.At < storeAgain_ms) this.#unstored.delete(keyOf(failure))

    // A full list of recent failures stays as it is. Otherwise, more failures than it holds would replace each other in
    // every cycle.
    const others = stored.filter((failure) => !this.#unstored.has(keyOf(failure)))
    const room = kept_max - others.filter(({ At }) => tx.wallTime - At < storeAgain_ms).length
    const added = [...this.#unstored.values()].slice(0, room).map((failure) => ({ ...failure, At: tx.wallTime }))
    this.#unstored.clear()
    if (added.length === 0) return
    tx.update("clusters", { ...cluster, FailedAssertions: [...others, ...added].slice(-kept_max) })
  }
}

/**
 * Whether a request is a rollback or cancels a volume's move. Users need those to recover, so no assertion stops them.
 */
const isWayOut = (request: ControlRequest): boolean =>
  request.op === "stack.rollback" ||
  request.op === "service.restore" ||
  request.op === "volume.cancel" ||
  (request.op === "service.update" && Boolean(request.rollback))

const bug = rpcError(
  "Internal",
  "an assertion has failed, which is a bug in Drydock. Nothing was changed. For details: drydock why NAME",
)

/** Executes a request. If an assertion fails, the request is refused and leaves no change, unless it `isWayOut`. */
export function* guardRequest(
  tx: Transaction,
  request: ControlRequest,
  work: Work<Answer<unknown>>,
): Work<Answer<unknown>> {
  if (tx.assertions === undefined) return yield* work
  const subject = subjectOf(request)
  const done = yield* isolated(tx, subject, isWayOut(request) ? unstoppable(tx, subject, work) : work)
  return done?.value ?? Result.fail(bug)
}

function subjectOf(request: ControlRequest): AssertionSubject {
  if (request.op === "stack.deploy") return { Kind: "stack", Name: request.stack.Name }
  if (request.op === "stack.rollback") return { Kind: "stack", Name: request.name }
  return { Kind: "cluster", Name: `the request ${request.op}` }
}
