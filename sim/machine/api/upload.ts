import * as ByteSize from "effect/ByteSize"
import * as Effect from "effect/Effect"
import { MaxBodySize } from "effect/http/HttpServerRequest"
import type { ApiError } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"
import type { Call } from "../../../nodes/api/route.ts"
import { inflate } from "./inflate.ts"

/** An archive that a client sends, which may be large and compressed. */
export const uploadOf = (call: Call): Effect.Effect<Uint8Array, ApiError> =>
  Effect.flatMap(Effect.provideService(call.bytes, MaxBodySize, ByteSize.bytes(limits.uploadBytes)), (bytes) =>
    inflate(new Uint8Array(bytes)),
  )
