import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import type { LogChunk, LogLines } from "../../manager/log-broker/chunk.ts"
import type { LogReader } from "../../node/control-client.ts"

interface Parcel {
  readonly lines: ReadonlyArray<LogLines>
  readonly taken: () => void
}

/**
 * Turns the log reader that `open` starts into a stream. A chunk is acknowledged only after the client has consumed it,
 * which applies back pressure. The reader stops when the stream ends.
 */
export function logStream(
  open: (tell: (chunk: LogChunk) => void) => Effect.Effect<LogReader, ApiError>,
): Stream.Stream<LogLines, ApiError> {
  const parcels = Stream.callback<Parcel, ApiError>((queue) =>
    Effect.gen(function* () {
      const reader: LogReader = yield* open((chunk) => {
        if (chunk.type === "lines") {
          const { ticket, parts } = chunk
          Queue.offerUnsafe(queue, { lines: parts, taken: () => ticket !== undefined && reader.taken(ticket) })
        } else if (chunk.error === undefined) Queue.endUnsafe(queue)
        else Queue.failCauseUnsafe(queue, Cause.fail(apiError(500, chunk.error)))
      })
      yield* Effect.addFinalizer(() => Effect.sync(() => reader.stop()))
      return yield* Effect.never
    }),
  )
  return Stream.flatMap(parcels, ({ lines, taken }) =>
    Stream.concat(Stream.fromIterable(lines), Stream.fromEffectDrain(Effect.sync(taken))),
  )
}
