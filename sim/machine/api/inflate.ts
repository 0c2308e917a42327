import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"

/** The bytes of an archive, which may be compressed with gzip. Errors: 400 for what is damaged, 413 for what is too large. */
export const inflate = (bytes: Uint8Array): Effect.Effect<Uint8Array, ApiError> =>
  bytes[0] !== 0x1f || bytes[1] !== 0x8b
    ? Effect.succeed(bytes)
    : Effect.tryPromise({
        try: () => decompress(bytes),
        catch: (error) => (error === tooLarge ? tooLarge : apiError(400, "gzip: invalid header")),
      })

const tooLarge = apiError(413, "archive too large")

async function decompress(bytes: Uint8Array): Promise<Uint8Array> {
  const parts: Array<Uint8Array> = []
  let length = 0
  const stream = new Blob([new Uint8Array(bytes)]).stream().pipeThrough(new DecompressionStream("gzip"))
  const reader = stream.getReader()
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    length += part.value.length
    if (length > limits.uploadBytes) {
      await reader.cancel()
      throw tooLarge
    }
    parts.push(part.value)
  }
  return Buffer.concat(parts)
}
