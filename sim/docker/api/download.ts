import * as Effect from "effect/Effect"
import type { HttpServerResponse } from "effect/http/HttpServerResponse"
import * as Stream from "effect/Stream"
import { streamed } from "../../../nodes/api/http/reply.ts"

/** A response that streams an archive. It yields after each piece, so that other work gets its turn. */
export const download = (pieces: Iterable<Buffer>, contentType = "application/x-tar"): HttpServerResponse =>
  streamed(Stream.fromIterable(pieces, { chunkSize: 1 }).pipe(Stream.tap(() => Effect.yieldNow)), contentType)
