import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { send, type UnixAddress } from "../../engine/client/client.ts"
import { DockerClient } from "../../engine/docker/client.ts"
import { pullImage } from "../../engine/docker/pull.ts"
import { readNodeImage } from "../../engine/node-image.ts"
import type { NodeImage } from "../../protocol/node-image.ts"
import { readRealPath } from "../copier/folder-state.ts"
import { attempt } from "../engine/engine-client.ts"

const resolved = async (source: string): Promise<string> =>
  (isFolderName(source) && (await readRealPath(source))) || source

export const describeImage = (engine: UnixAddress, name: string, data?: string): Effect.Effect<NodeImage, ApiError> =>
  attempt(engine, async (signal) => {
    const get = async <A>(path: string, query = {}) => (await send(engine, { path, query, signal })).body as A
    if (data === undefined) return readNodeImage(get, name)
    const real = await resolved(data)
    const isData = async (source: string) =>
      source === data || (isFolderName(data) && (await resolved(source)) === real)
    return readNodeImage(get, name, isData)
  })

/** Pulls an image unless the engine has it. An existing tag is left as it is, because a database may run on it. */
export function pullAhead(engine: UnixAddress, image: string, auth?: string): Effect.Effect<null, ApiError> {
  const docker = new DockerClient(engine)
  return docker.callOnce({ path: `/images/${image}/json` }).pipe(
    Effect.catch(() => pullImage(docker, image, auth)),
    Effect.mapBoth({ onSuccess: () => null, onFailure: ({ message }) => apiError(502, message) }),
  )
}
