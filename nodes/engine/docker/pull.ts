import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { paddedAuth } from "../../../core/registry-auth.ts"
import { streamError } from "../client/stream-error.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"

/**
 * Pulls as Swarm does: an image that is named by its ID, or by a digest and is there, needs no registry; everything else
 * is asked for each time, so that a tag follows its registry. With DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1, which dockerd
 * reads too, an image that is there is enough.
 */
export function pullImage(
  docker: DockerClient,
  image: string,
  auth: string | undefined,
): Effect.Effect<void, EngineError> {
  if (/^sha256:[0-9a-f]{64}$/.test(image)) return Effect.void
  const fetched = fetchImage(docker, image, auth)
  if (!image.includes("@") && process.env.DOCKER_SERVICE_PREFER_OFFLINE_IMAGE !== "1") return fetched
  return docker.callOnce({ path: `/images/${image}/json` }).pipe(
    Effect.as(true),
    orReport("cannot inspect an image", 404),
    Effect.flatMap((isPresent) => (isPresent ? Effect.void : fetched)),
  )
}

/** A pull streams JSON lines, and reports a failure in one of them. */
const fetchImage = (docker: DockerClient, image: string, auth: string | undefined): Effect.Effect<void, EngineError> =>
  docker.lines(
    {
      method: "POST",
      path: "/images/create",
      query: { fromImage: tagged(image) },
      ...(auth !== undefined && { headers: { "X-Registry-Auth": paddedAuth(auth) } }),
    },
    throwIfError,
  )

/** Without a tag all of them would come. */
function tagged(image: string): string {
  if (image.includes("@")) return image
  return image.slice(image.lastIndexOf("/") + 1).includes(":") ? image : `${image}:latest`
}

function throwIfError(line: string): void {
  const failure = streamError(JSON.parse(line))
  if (failure !== undefined) throw new Error(failure)
}
