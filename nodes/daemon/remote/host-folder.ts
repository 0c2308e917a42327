import { stat } from "node:fs/promises"
import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { folderStateOf } from "../../../scheduler/folders/orders.ts"
import { folderId, type NodeFolder } from "../../protocol/node-folder.ts"
import type { EngineRunner } from "../engine/engine-runner.ts"
import { inspectVolume } from "./engine-volumes.ts"
import { folderAnswer } from "./requests.ts"

export const describeFolder = (
  runner: Pick<EngineRunner, "isSimulated" | "volumes">,
  path: string,
): Effect.Effect<NodeFolder, ApiError> =>
  inspectVolume(runner.volumes.execute, path).pipe(
    Effect.flatMap(({ found, isEmpty }): Effect.Effect<NodeFolder, ApiError> => {
      const State = folderStateOf(found, isEmpty)
      if (runner.isSimulated) return Effect.succeed({ State, IsSimulated: true })
      // On a hung NFS mount, `stat` would hold one of Node's few threads.
      if (State === "missing" || State === "unknown") return Effect.succeed({ State })
      return Effect.tryPromise({
        try: async () => ({ State, ID: folderId(await stat(path, { bigint: true })) }),
        catch: (error) => apiError(502, String(error)),
      })
    }),
    Effect.timeoutOrElse({
      duration: folderAnswer.timeout_ms,
      orElse: () => Effect.succeed<NodeFolder>({ State: "unknown" }),
    }),
  )
