import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { concat, piecesOf } from "../../../core/files/pieces.ts"
import { limits } from "../../../core/limits.ts"
import { inTurns } from "./turns.ts"

/** Decompresses an archive if it is gzipped. Errors: 400 if it is damaged, 413 if it is too large. */
export const inflate = Effect.fnUntraced(function* (
  given: Buffer | ReadonlyArray<Uint8Array>,
): Effect.fn.Return<Buffer, ApiError> {
  const bytes = "byteLength" in given ? given : yield* inTurns(concat(given))
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes
  const parts = yield* Effect.tryPromise({
    try: () => decompress(bytes),
    catch: (error) => (error === tooLarge ? tooLarge : apiError(400, "gzip: invalid header")),
  })
  return yield* inTurns(concat(parts))
})

const tooLarge = apiError(413, "archive too large")

async function decompress(bytes: Buffer): Promise<ReadonlyArray<Uint8Array>> {
  const parts: Array<Uint8Array> = []
  let length = 0
  const pieces = piecesOf(bytes)
  const source = new ReadableStream<Uint8Array<ArrayBuffer>>({
    pull(controller) {
      const piece = pieces.next()
      if (piece.done) controller.close()
      else controller.enqueue(piece.value as Buffer<ArrayBuffer>)
    },
  })
  const reader = source.pipeThrough(new DecompressionStream("gzip")).getReader()
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    length += part.value.length
    if (length > limits.uploadBytes) {
      await reader.cancel()
      throw tooLarge
    }
    parts.push(part.value)
  }
  return parts
}
