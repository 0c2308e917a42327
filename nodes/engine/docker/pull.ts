import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { paddedAuth } from "../../../core/registry-auth.ts"
import { afterBothFailed, isLogin, isRefusal } from "../../../core/registry-errors.ts"
import { streamError } from "../client/stream-error.ts"
import { pullStall_s } from "../engine.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"
import { PullProgress } from "./pull-progress.ts"

/**
 * Pulls as Swarm does. An image that is named by its ID, or by a digest and is present, needs no registry. Everything
 * else is requested each time, so that a tag follows its registry. With DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1, which
 * dockerd reads too, any image that is present is enough.
 */
export function pullImage(
  docker: DockerClient,
  image: string,
  auth: string | undefined,
): Effect.Effect<void, EngineError> {
  if (/^sha256:[0-9a-f]{64}$/.test(image)) return Effect.void
  const fetched = Effect.catch(fetchImage(docker, image, auth), (refusal) => {
    if (!isLogin(auth) || !isRefusal(refusal.message)) return Effect.fail(refusal)
    // GHCR and Docker Hub refuse an expired login for public images too.
    return Effect.mapError(
      fetchImage(docker, image, undefined),
      ({ message }) => new EngineError({ message: afterBothFailed(refusal.message, message) }),
    )
  })
  if (!image.includes("@") && process.env.DOCKER_SERVICE_PREFER_OFFLINE_IMAGE !== "1") return fetched
  return docker.callOnce({ path: `/images/${image}/json` }).pipe(
    Effect.as(true),
    orReport("cannot inspect an image", 404),
    Effect.flatMap((isPresent) => (isPresent ? Effect.void : fetched)),
  )
}

/** Ignores a failed pull if the engine has the image. One that was built or loaded on this host is in no registry. */
export const orLocalImage = (
  pull: Effect.Effect<void, EngineError>,
  docker: DockerClient,
  image: string,
): Effect.Effect<void, EngineError> =>
  Effect.catch(pull, (error) =>
    docker.callOnce({ path: `/images/${image}/json` }).pipe(
      Effect.asVoid,
      Effect.mapError(() => error),
    ),
  )

/**
 * Counts the stalls of all pulls. The engine drops a layer's download only when every pull that shares it has ended.
 */
let stalls = 0

const fetchImage = Effect.fnUntraced(function* (docker: DockerClient, image: string, auth: string | undefined) {
  // The limit grows, because on a very slow link an engine seldom reports progress.
  for (let limit_s = pullStall_s; ; limit_s = Math.min(2 * limit_s, 8 * pullStall_s)) {
    const progress = new PullProgress()
    const outcome = yield* Effect.raceFirst(streamPull(docker, image, auth, progress), awaitStall(progress, limit_s))
    if (outcome !== "stalled") return
    yield* Effect.sleep("3 seconds")
  }
})

const awaitStall = Effect.fnUntraced(function* (progress: PullProgress, limit_s: number) {
  for (;;) {
    const before = stalls
    yield* Effect.sleep("1 second")
    const idle_s = progress.tick()
    if (idle_s >= limit_s) stalls++
    if (stalls > before && idle_s >= pullStall_s / 4) return "stalled" as const
  }
})

/**
 * Has the engine pull an image, and follows the JSON lines of its response. The engine reports a failure in one of
 * them.
 */
const streamPull = (
  docker: DockerClient,
  image: string,
  auth: string | undefined,
  progress: PullProgress,
): Effect.Effect<void, EngineError> =>
  docker.lines(
    {
      method: "POST",
      path: "/images/create",
      query: { fromImage: tagged(image) },
      ...(auth !== undefined && { headers: { "X-Registry-Auth": paddedAuth(auth) } }),
    },
    (line) => {
      const message = JSON.parse(line)
      const failure = streamError(message)
      if (failure !== undefined) throw new Error(failure)
      progress.note(message)
    },
  )

/** Adds ":latest" to an image without a tag or digest. Otherwise the engine would pull all tags. */
function tagged(image: string): string {
  if (image.includes("@")) return image
  return image.slice(image.lastIndexOf("/") + 1).includes(":") ? image : `${image}:latest`
}
