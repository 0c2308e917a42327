import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { randomBytes } from "../../../core/platform/crypto.ts"
import { fromAnswer } from "../../../nodes/api/route.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { familiarName } from "../engine/image-name.ts"
import type { ImageOutcome, ImageRequest } from "../engine/image-request.ts"
import type { Layer } from "../files/layer.ts"
import { archiveOf, archivePieces, sizeOf } from "../files/layer-archive.ts"
import type { LocalEngine } from "./local-engine.ts"

/** Changes an engine's images. Errors: 500 in the engine's words. */
export const askImages = (
  engine: LocalEngine,
  request: Exclude<ImageRequest, { readonly op: "pull" | "tag-image" }>,
): Effect.Effect<ImageOutcome, ApiError> => Effect.flatMap(engine.request(request), fromAnswer)

/** Bytes of a layer that one request takes without keeping others waiting. */
const whole_max = 2 * 2 ** 20

/** A layer for "make-image". A large one is sent ahead in pieces. */
export const sendLayer = Effect.fnUntraced(function* (engine: LocalEngine, layer: Layer) {
  if (sizeOf(layer) <= whole_max) return { archive: archiveOf(layer).toString("base64") }
  const id = randomBytes(8).toString("hex")
  let size = 0
  for (const { length } of archivePieces(layer)) {
    size += length
    yield* Effect.yieldNow
  }
  for (const piece of archivePieces(layer)) {
    yield* askImages(engine, { op: "upload", id, size, data: piece.toString("base64") })
    yield* Effect.yieldNow
  }
  return { upload: id }
})

/** The name that somebody gives to an image. Errors: 400 in the engine's words. */
export const newReference = Effect.fnUntraced(function* (repository: string, tag: string | undefined) {
  const given = tag ? `${repository}:${tag}` : repository
  const invalid =
    imageReferenceError(given) ?? (/@/.test(given) ? "refusing to create a tag with a digest reference" : undefined)
  return invalid ? yield* Effect.fail(apiError(400, invalid)) : familiarName(given)
})
