import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { fromAnswer } from "../../../nodes/api/route.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { familiarName } from "../engine/image-name.ts"
import type { ImageOutcome, ImageRequest } from "../engine/image-request.ts"
import type { LocalEngine } from "./local-engine.ts"

/** Changes an engine's images. Errors: 500 in the engine's words. */
export const askImages = (
  engine: LocalEngine,
  request: Exclude<ImageRequest, { readonly op: "pull" | "tag-image" }>,
): Effect.Effect<ImageOutcome, ApiError> => Effect.flatMap(engine.request(request), fromAnswer)

/** The name that somebody gives to an image. Errors: 400 in the engine's words. */
export const newReference = Effect.fnUntraced(function* (repository: string, tag: string | undefined) {
  const given = tag ? `${repository}:${tag}` : repository
  const invalid =
    imageReferenceError(given) ?? (/@/.test(given) ? "refusing to create a tag with a digest reference" : undefined)
  return invalid ? yield* Effect.fail(apiError(400, invalid)) : familiarName(given)
})
