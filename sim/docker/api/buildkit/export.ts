import * as Effect from "effect/Effect"
import { fullName } from "../../../../core/image-name.ts"
import type { BuildFailure } from "../build/build.ts"
import { askImages, newReference } from "../image-request.ts"
import type { LocalEngine } from "../local-engine.ts"
import type { Progress } from "./progress.ts"
import type { BuiltStage } from "./stage.ts"

/** Creates an image with these names from a built stage. Returns its ID. */
export const exportImage = (
  engine: LocalEngine,
  progress: Progress,
  { id, plan, history }: BuiltStage,
  names: ReadonlyArray<string>,
): Effect.Effect<string, BuildFailure> =>
  Effect.gen(function* () {
    const vertex = progress.begin("exporting to image")
    vertex.part("exporting layers", 0, true)
    const files = engine.image(id)
    const diff_ids = files?.Layers.map(({ DiffID }) => DiffID) ?? []
    const created = history.findLast((entry) => entry.created)?.created
    const description = JSON.stringify({
      architecture: "amd64",
      ...(plan.author && { author: plan.author }),
      config: plan.settings,
      ...(created && { created }),
      history,
      os: "linux",
      rootfs: { type: "layers", diff_ids },
      ...(files?.Base && { "drydock.base": files.Base }),
    })
    const layers = diff_ids.map(() => null)
    const made = yield* askImages(engine, { op: "load-image", description, layers, references: [] })
    vertex.part(`writing image ${made.id}`, 0, true)
    for (const name of names) {
      const reference = yield* newReference(name, undefined)
      yield* engine.request({ op: "tag-image", id: made.id ?? "", reference })
      vertex.part(`naming to ${fullName(name)}`, 0, true)
    }
    vertex.end()
    return made.id ?? ""
  })
