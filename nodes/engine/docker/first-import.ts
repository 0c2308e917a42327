import * as Effect from "effect/Effect"
import {
  type FirstStart,
  importEndAfter,
  importFolderOf,
  initFolder,
  type LoggedImport,
} from "../../../core/model/data/databases.ts"
import { placeholderNames } from "../../../core/model/data/folders.ts"
import { headerNumber, headerPath, headerText } from "../../../core/tar/tar-header.ts"
import { block } from "../../../core/tar/tar-reader.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { LogLines } from "./log-lines.ts"

/**
 * What a created container will do first, if it is a database without data. Only the engine sees the image and all
 * mounts.
 */
export const firstStartOf: (docker: DockerClient, containerId: string) => Effect.Effect<FirstStart | undefined> =
  Effect.fnUntraced(
    function* (docker: DockerClient, containerId: string) {
      const { Config, Mounts } = yield* docker.call<ContainerInspect>({ path: `/containers/${containerId}/json` })
      const targets = (Mounts ?? []).flatMap(({ Destination }) => Destination ?? [])
      const data = importFolderOf({ Env: Config.Env ?? [], Args: Config.Cmd ?? [] }, targets)
      if (data === undefined || (yield* holdsFiles(docker, containerId, data))) return undefined
      return (yield* holdsFiles(docker, containerId, initFolder)) ? "import" : "empty"
    },
    // Errors are ignored, because the start that follows reports what is wrong with the container or its mounts.
    Effect.orElseSucceed(() => undefined),
  )

/** Reads a container's log up to the end of its import. */
export const readImportEnd: (docker: DockerClient, containerId: string) => Effect.Effect<LoggedImport, EngineError> =
  Effect.fnUntraced(function* (docker: DockerClient, containerId: string) {
    const path = `/containers/${containerId}`
    const { Config } = yield* docker.call<ContainerInspect>({ path: `${path}/json` })
    const lines = new LogLines(Config.Tty)
    const next = yield* docker.reader({ path: `${path}/logs`, query: { stdout: true, stderr: true, timestamps: true } })

    let end: LoggedImport = "unknown"
    for (let chunk = yield* next; chunk !== undefined && end !== "done"; chunk = yield* next)
      for (const { data } of lines.take(chunk)) end = importEndAfter(end, data)
    // A damaged log may lack the line that ends the import.
    return (end === "cut" || end === "begun") && lines.error !== undefined ? "unknown" : end
  }, Effect.scoped)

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
