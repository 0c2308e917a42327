import type { IncomingMessage } from "node:http"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { atLeast } from "../../../../core/api-version.ts"
import { type ApiError, apiError } from "../../../../core/errors.ts"
import type { Gateway } from "../../../api/backend.ts"
import { eventFormat, eventQuery, messages } from "../../../api/docker/events.ts"
import { ApiLevel } from "../../../api/http/protocol-version.ts"
import { streamed } from "../../../api/http/reply.ts"
import { type Route, route } from "../../../api/http/route.ts"
import { openEngine } from "../../engine/engine-client.ts"
import type { EngineState } from "../../engine/engine-state.ts"

/**
 * GET /events: the engine's events merged with the swarm's. The stream ends when both have ended, or when the engine's
 * breaks. If the engine does not respond, only the swarm's events are sent.
 */
export const eventRoutes = (engine: EngineState, gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/events", (call) =>
    Effect.gen(function* () {
      const query = yield* eventQuery(call)
      const parameters = ["since", "until", "filters"].map((key) => [key, call.query(key)])
      const level = yield* ApiLevel
      const { contentType, encode } = eventFormat(gateway, call, level)
      // Engines before API 1.52 send the same events in every API version.
      const path = atLeast(engine.info.apiVersion, "1.52") ? `/v${level}/events` : "/events"
      const asked = openEngine(engine.address, {
        path,
        headers: { Accept: contentType },
        query: Object.fromEntries(parameters),
      }).pipe(Effect.catch((error) => (error.status === 503 ? Effect.succeed(undefined) : Effect.fail(error))))
      const answer = engine.error === undefined ? yield* asked : undefined
      const swarm = Stream.map(messages(gateway, query), encode)
      const merged: Stream.Stream<Uint8Array, ApiError> = answer ? Stream.merge(wholeLines(answer), swarm) : swarm
      return streamed(merged, contentType)
    }),
  ),
]

/**
 * The maximum number of pieces, each of whole lines, that wait for a client. A client that reads more slowly is cut
 * off.
 */
const lines_max = 10_000

/**
 * The bytes of the engine's response, split only at line ends, so that other lines can be put in between. Ending the
 * stream closes the connection to the engine.
 */
const wholeLines = (answer: IncomingMessage): Stream.Stream<Uint8Array, ApiError> =>
  Stream.callback<Uint8Array, ApiError>(
    (queue) =>
      Effect.gen(function* () {
        let rest = Buffer.alloc(0)
        const fail = (message: string) => Queue.failCauseUnsafe(queue, Cause.fail(apiError(502, message)))
        answer.on("data", (chunk: Buffer) => {
          const bytes = Buffer.concat([rest, chunk])
          const end = bytes.lastIndexOf(0x0a) + 1
          rest = bytes.subarray(end)
          if (end > 0 && !Queue.offerUnsafe(queue, bytes.subarray(0, end))) fail("the client reads events too slowly")
        })
        answer.on("end", () => Queue.endUnsafe(queue))
        answer.on("error", (error) => fail(`lost the engine's event stream: ${error.message}`))
        yield* Effect.addFinalizer(() => Effect.sync(() => answer.destroy()))
        return yield* Effect.never
      }),
    { bufferSize: lines_max, strategy: "dropping" },
  )
