import { spawn } from "node:child_process"
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Semaphore from "effect/Semaphore"
import * as Stream from "effect/Stream"
import { apiError } from "../../../core/errors.ts"
import { always, bool, pointer, struct, text } from "../../../core/go/json/types.ts"
import type { Gateway } from "../../api/backend.ts"
import { progressLine, streamed } from "../../api/reply.ts"
import { type Route, route } from "../../api/route.ts"
import { uploadsOf } from "../../api/shipped-images.ts"
import type { ImportRequest } from "../../protocol/shipping.ts"
import type { DaemonConfig } from "../config.ts"

export interface ImportRouteOptions {
  readonly gateway: Gateway
  readonly config: DaemonConfig
  readonly taskSocket: string | undefined
  readonly program: URL | undefined
}

/** Each import is a process. Further ones wait for their turn. */
const imports_max = 2
/** A cancelled import has this long to remove its temporary tag. */
const cleanUp_ms = 10_000
/** The request becomes an argument of the process. */
const request_chars_max = 8_192

const Request = struct("ImportRequest", {
  Image: always(text),
  Stack: always(text),
  Name: always(text),
  Platform: pointer(struct("Platform", { OS: text, Architecture: text })),
  DryRun: always(bool),
})

/**
 * POST /drydock/images/import ships an image of this host's engine. A child process does it, so hashing delays no
 * heartbeat and leaves no memory behind. It uploads through the daemon's socket, and passes the checks of any upload.
 */
export function importRoutes({ gateway, config, taskSocket, program }: ImportRouteOptions): ReadonlyArray<Route> {
  const { engine, apiHosts, dataDir } = config
  const socket = taskSocket ?? apiHosts.find((host) => host.type === "unix")?.path
  if (engine.type !== "docker" || socket === undefined || program === undefined) return []
  const turns = Semaphore.makeUnsafe(imports_max)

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
        const output = Stream.callback<Uint8Array>((queue) =>
          runImporter(args, dataDir, (bytes) => Queue.offerUnsafe(queue, bytes)).pipe(
            turns.withPermits(1),
            Effect.ensuring(Queue.end(queue)),
          ),
        )
        return streamed(output, "application/json")
      }),
    ),
  ]
}

/** Ends when the process has. An interruption cancels it. */
const runImporter = (args: ReadonlyArray<string>, dataDir: string, write: (bytes: Uint8Array) => void) =>
  Effect.callback<void>((resume) => {
    // On many servers, /tmp is in memory.
    const env = { ...process.env, TMPDIR: dataDir }
    const child = spawn(process.execPath, args, { env, stdio: ["pipe", "pipe", "inherit"] })
    const end = (failure: string | undefined): void => {
      if (failure) write(progressLine({ error: `the manager's process that reads the image has failed: ${failure}` }))
      resume(Effect.void)
    }
    child.on("error", ({ message }) => end(message))
    child.on("close", (code, signal) => end(code === 0 ? undefined : (signal ?? `exit code ${code}`)))
    // Without free file descriptors, there are no pipes.
    child.stdout?.on("data", write)

    return Effect.sync(() => {
      child.stdin?.destroy()
      setTimeout(() => child.kill("SIGKILL"), cleanUp_ms).unref()
    })
  })
