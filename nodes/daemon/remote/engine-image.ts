import * as Effect from "effect/Effect"
import type { ApiError } from "../../../core/errors.ts"
import { objectAt } from "../../api/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import type { NodeImage } from "../../protocol/node-image.ts"
import { callEngine } from "../engine-client.ts"

export const describeImage = (engine: UnixAddress, name: string): Effect.Effect<NodeImage, ApiError> =>
  Effect.map(callEngine(engine, { path: `/images/${encodeURIComponent(name)}/json` }), (body) => {
    const { Config, RepoDigests } = objectAt(body)
    return {
      Volumes: Object.keys(objectAt(objectAt(Config).Volumes)),
      RepoDigests: Array.isArray(RepoDigests) ? RepoDigests.map(String) : [],
    }
  })
