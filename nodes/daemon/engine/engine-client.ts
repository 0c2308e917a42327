import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import {
  type ApiRequest,
  type ApiResponse,
  open,
  StatusError,
  send,
  type UnixAddress,
} from "../../engine/client/client.ts"

/** Sends a request to this node's engine. Fails with the engine's own error, or 503 if it cannot be reached. */
export const engineResponse = (engine: UnixAddress, request: ApiRequest): Effect.Effect<ApiResponse, ApiError> =>
  attempt(engine, (signal) => send(engine, { ...request, signal }))

/** The body of the engine's response. */
export const callEngine = (engine: UnixAddress, request: ApiRequest): Effect.Effect<unknown, ApiError> =>
  Effect.map(engineResponse(engine, request), ({ body }) => body)

/** A streaming response of the engine, such as events. */
export const openEngine = (engine: UnixAddress, request: ApiRequest): Effect.Effect<IncomingMessage, ApiError> =>
  attempt(engine, (signal) => open(engine, { ...request, signal }))

export const attempt = <A>(
  engine: UnixAddress,
  request: (signal: AbortSignal) => Promise<A>,
): Effect.Effect<A, ApiError> =>
  Effect.tryPromise({
    try: request,
    catch: (error) =>
      error instanceof StatusError ? apiError(error.status, error.message) : engineUnreachable(engine, error),
  })

/** The error for an engine that cannot be reached. Clients recognise its first sentence. */
export const engineUnreachable = ({ socketPath }: UnixAddress, error: unknown): ApiError => {
  const reason = error instanceof Error ? error.message : String(error)
  return apiError(
    503,
    `Cannot connect to the Docker daemon at unix://${socketPath}. Is the docker daemon running? (${reason})`,
  )
}
