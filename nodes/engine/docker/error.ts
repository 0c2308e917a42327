import * as Data from "effect/Data"
import { StatusError } from "../client/client.ts"

/** A failed call to the engine: its message and status, or a connection error. */
export class EngineError extends Data.TaggedError("EngineError")<{
  readonly message: string
  /** HTTP status; absent when there was no response. */
  readonly status?: number
}> {
  /** Whether the engine could not be reached, so that the same call may succeed later. */
  get isUnreachable(): boolean {
    return this.status === undefined
  }
}

export const engineError = (thrown: unknown): EngineError =>
  new EngineError({
    message: thrown instanceof Error ? thrown.message : String(thrown),
    ...(thrown instanceof StatusError && { status: thrown.status }),
  })
