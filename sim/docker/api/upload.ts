import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { apiError } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"
import type { Call } from "../../../nodes/api/http/route.ts"
import { inflate } from "./inflate.ts"

/** Reads an archive that a client uploads, which may be large and compressed. */
export const uploadOf = Effect.fnUntraced(function* (call: Pick<Call, "stream">) {
  const chunks: Array<Uint8Array> = []
  let length = 0
  yield* Stream.runForEach(call.stream, (chunk) => {
    length += chunk.length
    chunks.push(chunk)
    return length > limits.uploadBytes
      ? Effect.fail(apiError(413, "request body too large or incomplete"))
      : Effect.void
  })
  return yield* inflate(chunks)
})
