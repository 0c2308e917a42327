import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { objectAt } from "../../api/http/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import { contentOf, type Inspected, type VolumeHost } from "../../engine/volumes.ts"
import { type NodeVolume, nodeVolume, type VolumeContent } from "../../protocol/node-volumes.ts"
import { callEngine } from "../engine/engine-client.ts"

export const listVolumes = (engine: UnixAddress): Effect.Effect<ReadonlyArray<NodeVolume>, ApiError> =>
  Effect.map(callEngine(engine, { path: "/volumes" }), (body) => {
    const { Volumes } = objectAt(body)
    return Array.isArray(Volumes) ? Volumes.map(nodeVolume) : []
  })

export const describeVolume = (host: VolumeHost, name: string): Effect.Effect<VolumeContent, ApiError> =>
  Effect.map(inspectVolume(host, name), contentOf)

export const inspectVolume = (host: VolumeHost, name: string): Effect.Effect<Inspected, ApiError> =>
  Effect.callback((resume) =>
    host({ op: "inspect", name, id: "" }, (event) => {
      if (event.type === "inspected") resume(Effect.succeed(event))
      else if (event.type === "failed") resume(Effect.fail(apiError(502, event.error)))
    }),
  )

/** Removes a volume. Because of `force`, a missing volume is no error. One that a container uses is still refused. */
export const removeVolume = (engine: UnixAddress, name: string): Effect.Effect<null, ApiError> =>
  Effect.as(
    callEngine(engine, { method: "DELETE", path: `/volumes/${encodeURIComponent(name)}`, query: { force: 1 } }),
    null,
  )
