import { stat } from "node:fs/promises"
import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { folderId, type NodeFolder, simulatedFolderError } from "../../protocol/node-folder.ts"
import type { EngineRunner } from "../engine-runner.ts"
import { folderAnswer } from "./requests.ts"

/** By path. A lookup that hangs on NFS holds one of Node's few threads, so repeated requests share it. */
const lookups = new Map<string, Promise<NodeFolder>>()

export function identifyFolder(
  runner: Pick<EngineRunner, "isSimulated">,
  path: string,
): Effect.Effect<NodeFolder, ApiError> {
  if (runner.isSimulated) return Effect.fail(apiError(501, simulatedFolderError))
  return Effect.tryPromise({ try: () => lookUp(path), catch: (error) => apiError(502, String(error)) }).pipe(
    Effect.timeoutOrElse({
      duration: folderAnswer.timeout_ms,
      orElse: () => Effect.fail(apiError(502, `the file system of ${path} does not respond`)),
    }),
  )
}

function lookUp(path: string): Promise<NodeFolder> {
  const lookup =
    lookups.get(path) ??
    stat(path, { bigint: true })
      .then(
        (stats) => ({ ID: folderId(stats) }),
        (error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? {} : Promise.reject(error)),
      )
      .finally(() => lookups.delete(path))
  lookups.set(path, lookup)
  return lookup
}
