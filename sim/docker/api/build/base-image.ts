import * as Effect from "effect/Effect"
import { familiarName } from "../../../../core/image-name.ts"
import { imageReferenceError } from "../../../../nodes/manager/controlapi/image-reference.ts"
import type { SimulatedImage } from "../../engine/images/image.ts"
import { clientPullError } from "../registry.ts"
import type { Build, BuildFailure, StageState } from "./build.ts"

/** The image that a FROM names: an earlier stage, a local image, or one that it pulls. */
export const baseImage = (
  { engine, tell, passwords }: Build,
  stages: ReadonlyArray<StageState>,
  name: string,
): Effect.Effect<SimulatedImage, BuildFailure> =>
  Effect.gen(function* () {
    const stage = stages.find((one) => one.name === name.toLowerCase())
    const found = engine.image(stage?.id || name)
    if (found) return found
    const invalid = name === "" ? "base name () should not be blank" : imageReferenceError(name)
    if (invalid) return yield* Effect.fail({ message: invalid })
    const auth = passwords?.get(name.replace(/\/.*/, ""))
    const refused = clientPullError(engine, name, auth)
    if (refused) return yield* Effect.fail({ message: refused })
    tell({ type: "pulling", image: familiarName(name) })
    yield* engine.request({ op: "pull", image: name, ...(auth && { auth }) })
    return engine.image(name) ?? (yield* Effect.fail({ message: `No such image: ${familiarName(name)}` }))
  })
