import * as Effect from "effect/Effect"
import { importFolderOf, initFolder } from "../../../core/model/data/databases.ts"
import { placeholderNames } from "../../../core/model/data/folders.ts"
import { headerNumber, headerPath, headerText } from "../../../core/tar/tar-header.ts"
import { block } from "../../../core/tar/tar-reader.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { hasHealthCheck } from "./summary.ts"

/**
 * Whether a created container is a database that will run its init scripts: it has a health check, init scripts and no
 * data. Only the engine sees the image and all mounts.
 */
export const willImport: (docker: DockerClient, containerId: string) => Effect.Effect<boolean> = Effect.fnUntraced(
  function* (docker: DockerClient, containerId: string) {
    const { Config, Mounts } = yield* docker.call<ContainerInspect>({ path: `/containers/${containerId}/json` })
    const targets = (Mounts ?? []).flatMap(({ Destination }) => Destination ?? [])
    const data = importFolderOf({ Env: Config.Env ?? [], Args: Config.Cmd ?? [] }, targets)
    if (data === undefined || !hasHealthCheck(Config)) return false
    return (yield* holdsFiles(docker, containerId, initFolder)) && !(yield* holdsFiles(docker, containerId, data))
  },
  // Errors are ignored, because the start that follows reports what is wrong with the container or its mounts.
  Effect.orElseSucceed(() => false),
)

/** Whether a container's folder has any file. Reads the folder's archive only up to its first file. */
const holdsFiles: (docker: DockerClient, containerId: string, folder: string) => Effect.Effect<boolean, EngineError> =
  Effect.fnUntraced(
    function* (docker: DockerClient, containerId: string, folder: string) {
      const read = yield* docker.reader({ path: `/containers/${containerId}/archive`, query: { path: `${folder}/.` } })
      let unread = Buffer.alloc(0)
      let next = 0
      for (let part = yield* read; part !== undefined; part = yield* read) {
        unread = Buffer.concat([unread, part])
        while (next + block <= unread.length) {
          const header = unread.subarray(next, next + block)
          if (isOfFile(header)) return true
          next += block + Math.ceil((headerNumber(header, 124, 12) || 0) / block) * block
        }
        const passed = Math.min(next, unread.length)
        unread = unread.subarray(passed)
        next -= passed
      }
      return false
    },
    Effect.scoped,
    Effect.catch((error) => (error.status === 404 ? Effect.succeed(false) : Effect.fail(error))),
  )

/** Whether a tar header is that of a file or a link, other than a placeholder. */
const isOfFile = (header: Buffer): boolean =>
  /^[012]$/.test(headerText(header, 156, 1)) &&
  !headerPath(header)
    .split("/")
    .some((name) => placeholderNames.includes(name))
