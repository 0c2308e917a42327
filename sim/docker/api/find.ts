import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { familiarName } from "../../../core/image-name.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import type { SimulatedImage } from "../engine/images/image.ts"
import type { LocalEngine } from "./local-engine.ts"

/**
 * Finds a container by its ID, its name, or a prefix of its ID. Errors: 404, and 400 if several match. `prefix` goes
 * before the engine's message.
 */
export function findContainer(
  engine: LocalEngine,
  name: string,
  prefix = "",
): Effect.Effect<SimulatedContainer, ApiError> {
  const containers = engine.containers()
  const bare = name.replace(/^\//, "")
  const exact = containers.find(({ Id }) => Id === bare) ?? containers.find(({ Name }) => Name === bare)
  if (exact) return Effect.succeed(exact)
  const found = containers.filter(({ Id }) => Id.startsWith(bare))
  if (found.length > 1) return Effect.fail(apiError(400, `${prefix}Multiple IDs found with provided prefix: ${bare}`))
  const [only] = found
  return only ? Effect.succeed(only) : Effect.fail(apiError(404, `${prefix}No such container: ${name}`))
}

/** Finds an image by its reference, its ID or a prefix of that. */
export function findImage(engine: LocalEngine, name: string): Effect.Effect<SimulatedImage, ApiError> {
  const found = engine.image(name)
  return found ? Effect.succeed(found) : Effect.fail(apiError(404, `No such image: ${familiarName(name)}`))
}
