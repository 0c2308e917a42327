import { basename } from "node:path"
import * as Effect from "effect/Effect"
import { containerKeysOf } from "../../../core/model/labels/values/container-keys.ts"
import type { ContainerRequest } from "../engine.ts"
import type { Owner } from "../project-files/volume-files.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"

/** The host's user and group ID for root in a container. With userns-remap, the engine's data root is named after them. */
export function remappedRoot(dataRoot: string): Owner {
  const [, uid = 0, gid = 0] = /^(\d+)\.(\d+)$/.exec(basename(dataRoot)) ?? []
  return { uid: Number(uid), gid: Number(gid) }
}

/** The host's IDs for root in this container. The engine is asked each time, because it may have restarted with other options. */
export const rootOf = (docker: DockerClient, { spec }: ContainerRequest): Effect.Effect<Owner, EngineError> =>
  containerKeysOf(spec).UsernsMode === "host"
    ? Effect.succeed({ uid: 0, gid: 0 })
    : Effect.map(docker.call<{ readonly DockerRootDir?: string }>({ path: "/info" }), ({ DockerRootDir = "" }) =>
        remappedRoot(DockerRootDir),
      )
