import * as Result from "effect/Result"
import { type Answer, outOfSequence } from "../../../core/errors.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { Deployed } from "../../../nodes/protocol/release.ts"

/** A request of a schedule's operator, and what the operator knows of it. */
export interface OperatorRequest {
  readonly request: ControlRequest
  /** The result so far. "unknown": it has no definite answer, and may take effect at any time. */
  outcome: "unknown" | "acknowledged" | "refused"
}

export function outcomeOf(op: ControlRequest["op"], answer: Answer<unknown>): OperatorRequest["outcome"] {
  if (Result.isFailure(answer)) {
    // Docker gives a version conflict the status 500.
    const { status, message } = answer.failure
    return status < 500 || message === outOfSequence.message ? "refused" : "unknown"
  }
  return releaseRefusal(op, answer) === undefined ? "acknowledged" : "refused"
}

/** Why a release was refused, if it was. The refusal is in the body of a successful answer. */
export function releaseRefusal(op: ControlRequest["op"], answer: Answer<unknown>): string | undefined {
  if (Result.isFailure(answer) || (op !== "stack.deploy" && op !== "stack.rollback")) return undefined
  return (answer.success as Deployed).Refusals[0]?.Message
}
