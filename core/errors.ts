import * as Result from "effect/Result"

/** An error for the client of a request: HTTP status and Docker's message. */
export interface ApiError {
  readonly _tag: "ApiError"
  readonly status: number
  readonly message: string
}

/** The result of a request, or its error. */
export type Answer<A> = Result.Result<A, ApiError>

export const apiError = (status: number, message: string): ApiError => ({ _tag: "ApiError", status, message })

export const refuse = (status: number, message: string): Result.Result<never, ApiError> =>
  Result.fail(apiError(status, message))

/** Status codes of Swarm's gRPC errors in Docker's HTTP API (moby httpstatus). */
const grpcStatus = {
  InvalidArgument: 400,
  FailedPrecondition: 400,
  OutOfRange: 400,
  NotFound: 404,
  AlreadyExists: 409,
  PermissionDenied: 403,
  Unauthenticated: 401,
  Unimplemented: 501,
  Unavailable: 503,
  DeadlineExceeded: 500,
  ResourceExhausted: 500,
  Unknown: 500,
  Internal: 500,
} as const

export const rpcError = (code: keyof typeof grpcStatus, message: string): ApiError =>
  apiError(grpcStatus[code], `rpc error: code = ${code} desc = ${message}`)

export const refuseRpc = (code: keyof typeof grpcStatus, message: string): Result.Result<never, ApiError> =>
  Result.fail(rpcError(code, message))

export const notFound = (kind: string, name: string): ApiError => apiError(404, `${kind} ${name} not found`)

export const ambiguous = (kind: string, name: string, matches: number): ApiError =>
  apiError(400, `${kind} ${name} is ambiguous (${matches} matches found)`)

export const outOfSequence = rpcError("Unknown", "update out of sequence")

export const noLeader = rpcError(
  "Unknown",
  "The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the managers are online.",
)

export const deadlineExceeded = rpcError("DeadlineExceeded", "context deadline exceeded")

/**
 * A broken invariant of a cluster's state machines. The process must end, unless a leader can discard the work
 * (store/assertions.ts). Raft has its own class, because core and raft may not import each other.
 */
export class InvariantViolation extends Error {
  override readonly name = "InvariantViolation"
  readonly state: unknown
  constructor(message: string, state?: unknown) {
    super(message)
    this.state = state
  }
}
