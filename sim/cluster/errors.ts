import type { ApiError } from "../../core/errors.ts"

/** A request was refused. The message and status are Docker's. */
export class RequestError extends Error {
  override readonly name = "RequestError"
  readonly status: number
  constructor(error: ApiError) {
    super(error.message)
    this.status = error.status
  }
}

/**
 * The awaited state was not reached in time, or no host is up to answer. The message says what is missing, and after a
 * wait ends with the last events.
 */
export class TimeoutError extends Error {
  override readonly name: string = "TimeoutError"
}

/** `converge` gave up early, because an update was paused or rolled back, or a failed task is not restarted. */
export class ConvergenceError extends TimeoutError {
  override readonly name = "ConvergenceError"
}
