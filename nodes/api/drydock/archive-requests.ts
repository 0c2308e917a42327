// The steps that exports, imports, backups and restores have in common.

import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import { ArchiveCheck } from "../../../core/tar/archive-check.ts"
import type { ArchiveUpload, Gateway } from "../backend.ts"
import { ask } from "../control-request.ts"
import type { Call } from "../http/route.ts"

const defaultPause_ms = 30_000
const pause_ms_limit = 3_600_000

/** Returns the store after a read from the cluster, so that it has every write that was acknowledged before. */
export const currentStore = Effect.fnUntraced(function* (gateway: Gateway, name: string) {
  yield* ask(gateway, { op: "volume.homes", name })
  return gateway.swarm.store?.() ?? (yield* Effect.fail(apiError(503, "this node is no longer a manager")))
})

/** The longest time for which an export may pause containers. */
export function pauseLimitOf(call: Call): Effect.Effect<number, ApiError> {
  const pause_ms_max = Number(call.query("maxPauseMs") ?? defaultPause_ms)
  return pause_ms_max > 0 && pause_ms_max <= pause_ms_limit
    ? Effect.succeed(pause_ms_max)
    : Effect.fail(apiError(400, "the longest pause must be between 1ms and 1h"))
}

const importCounts = new WeakMap<Gateway, number>()

/** A new ID for an import. It is unique without randomness, so that a simulation can repeat it. */
export function importId(gateway: Gateway): string {
  const count = (importCounts.get(gateway) ?? 0) + 1
  importCounts.set(gateway, count)
  const { nodeId, now } = gateway.local()
  return createHash("sha256").update(`${nodeId} ${now} ${count}`).digest("hex").slice(0, 25)
}

/**
 * Uploads the body, and checks that the archive is intact. It reads the body to its end even after an error, because a
 * client that is still sending would not see the response.
 */
export const sendChecked = Effect.fnUntraced(function* (call: Call, upload: ArchiveUpload) {
  const check = new ArchiveCheck()
  let failure: ApiError | undefined
  const note = (error: ApiError) =>
    Effect.sync(() => {
      failure = error
    })
  yield* Stream.runForEach(call.stream, (bytes) =>
    check.push(bytes) || failure ? Effect.void : Effect.catch(upload.write(bytes), note),
  )

  const damage = check.end()
  if (damage) return yield* Effect.fail(apiError(400, `nothing was imported from the archive, because ${damage}`))
  yield* failure ? Effect.fail(failure) : upload.finish
})
