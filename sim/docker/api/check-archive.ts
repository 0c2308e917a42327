import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { TarReader } from "../../../core/tar/tar-reader.ts"
import { each } from "../../../core/work.ts"
import { inTurns } from "./turns.ts"

/** Fails with Go's message if a tar archive is damaged. It reads only the headers. */
export const checkArchive = Effect.fnUntraced(function* (archive: Uint8Array): Effect.fn.Return<void, ApiError> {
  const reader = new TarReader(archive)
  yield* inTurns(each(reader.read(), () => {}))
  if (reader.error !== undefined) return yield* Effect.fail(apiError(500, reader.error))
})
