// What a manager asks of a simulated node's images. Daemons answer in nodes/daemon/remote/engine-image.ts.

import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { type Answer, apiError, refuse } from "../../core/errors.ts"
import { familiarName } from "../../core/image-name.ts"
import { useOf } from "../../core/model/mounts.ts"
import { afterBothFailed, isLogin, isRefusal } from "../../core/registry-errors.ts"
import type { NodeImage } from "../../nodes/protocol/node-image.ts"
import type { LocalEngine } from "../docker/api/local-engine.ts"

export function describeImage(engine: LocalEngine, name: string, data: string | undefined): Answer<NodeImage> {
  const [last] = (data ? engine.containers() : [])
    .filter(({ Image, State }) => State.Status !== "created" && familiarName(Image) === familiarName(name))
    .filter(({ Request }) =>
      Request.spec.ContainerSpec?.Mounts?.some((mount) => mount.Source === data && useOf(mount).isWritable),
    )
    .sort((a, b) => Date.parse(b.State.StartedAt) - Date.parse(a.State.StartedAt))
  const image = engine.image(last?.ImageID ?? name)
  if (image === undefined) return refuse(404, `No such image: ${name}`)
  const { Settings, Digests: RepoDigests, Created } = image
  return Result.succeed({
    Volumes: Object.keys(Settings.Volumes ?? {}),
    RepoDigests,
    Created,
    ...(last && { Container: last.Name }),
  })
}

export const pullAhead = Effect.fnUntraced(function* (engine: LocalEngine, image: string, auth: string | undefined) {
  if (engine.image(image)) return
  const first = yield* engine.request({ op: "pull", image, ...(auth && { auth }) })
  if (Result.isSuccess(first)) return
  const { message } = first.failure
  if (!isLogin(auth) || !isRefusal(message)) return yield* Effect.fail(apiError(502, message))
  const second = yield* engine.request({ op: "pull", image })
  if (Result.isFailure(second))
    return yield* Effect.fail(apiError(502, afterBothFailed(message, second.failure.message)))
})
