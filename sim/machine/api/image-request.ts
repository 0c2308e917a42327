import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { randomBytes } from "../../../core/platform/crypto.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { familiarName } from "../engine/image-name.ts"
import type { ImageOutcome, ImageRequest } from "../engine/image-request.ts"
import type { LocalEngine } from "./local-engine.ts"

type Keyed = Extract<ImageRequest, { readonly key: string }>
type WithoutKey<A> = A extends unknown ? Omit<A, "key"> : never

/** Asks an engine to change its images, and for what came of it. Errors: 500 in the engine's words. */
export const askImages = (engine: LocalEngine, request: WithoutKey<Keyed>): Effect.Effect<ImageOutcome, ApiError> =>
  Effect.gen(function* () {
    const key = randomBytes(8).toString("hex")
    yield* engine.request({ ...request, key })
    const outcome = engine.imageOutcome(key) ?? { error: "the engine is down" }
    return outcome.error === undefined ? outcome : yield* Effect.fail(apiError(500, outcome.error))
  })

/** The name that somebody gives to an image. Errors: 400 in the engine's words. */
export const newReference = Effect.fnUntraced(function* (repository: string, tag: string | undefined) {
  const given = tag ? `${repository}:${tag}` : repository
  const invalid =
    imageReferenceError(given) ?? (/@/.test(given) ? "refusing to create a tag with a digest reference" : undefined)
  return invalid ? yield* Effect.fail(apiError(400, invalid)) : familiarName(given)
})
