import { spawn } from "node:child_process"
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { always, bool, pointer, struct, text } from "../../../core/go/json/types.ts"
import type { Gateway } from "../../api/backend.ts"
import { uploadsOf } from "../../api/drydock/shipped-images.ts"
import { type Route, route } from "../../api/http/route.ts"
import type { ImportRequest } from "../../protocol/shipping.ts"
import type { DaemonConfig } from "../config.ts"
import { programResponder } from "./programs.ts"

export interface ImportRouteOptions {
  readonly gateway: Gateway
  readonly config: DaemonConfig
  readonly taskSocket: string | undefined
  readonly program: URL | undefined
}

/** The length limit of a request, which becomes an argument of the process. */
const request_chars_max = 8_192

const Request = struct("ImportRequest", {
  Image: always(text),
  Stack: always(text),
  Name: always(text),
  Platform: pointer(struct("Platform", { OS: text, Architecture: text })),
  DryRun: always(bool),
})

/**
 * POST /drydock/images/import ships an image of this host's engine. A child process uploads it through the daemon's
 * socket, so it passes the checks of any upload.
 */
export function importRoutes({ gateway, config, taskSocket, program }: ImportRouteOptions): ReadonlyArray<Route> {
  const { engine, apiHosts, dataDir } = config
  const socket = taskSocket ?? apiHosts.find((host) => host.type === "unix")?.path
  if (engine.type !== "docker" || socket === undefined || program === undefined) return []
  const respond = programResponder()

  return [
    route("POST", "/drydock/images/import", (call) =>
      Effect.gen(function* () {
        yield* uploadsOf(gateway)
        const request: ImportRequest = (yield* call.read(Request)).value
        if ([request.Image, request.Stack, request.Name].includes(""))
          return yield* Effect.fail(apiError(400, "an import needs an Image, a Stack and a Name"))
        const encoded = JSON.stringify(request)
        if (encoded.length > request_chars_max) return yield* Effect.fail(apiError(400, "the names are too long"))

        const args = [fileURLToPath(program), engine.socketPath, socket, encoded]
        // On many servers, /tmp is in memory.
        const env = { ...process.env, TMPDIR: dataDir }
        return respond(() => spawn(process.execPath, args, { env, stdio: ["pipe", "pipe", "inherit"] }))
      }),
    ),
  ]
}
