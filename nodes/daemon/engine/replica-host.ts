import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import type { ReplicaHost } from "../../api/guards/replica-starts.ts"
import { type Json, objectAt } from "../../api/http/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import { callEngine } from "./engine-client.ts"
import type { EngineRunner } from "./engine-runner.ts"

/** Inspects a container. The result is empty if the container is missing, or the engine is down. */
export const inspectIfPresent = (engine: UnixAddress, name: string): Effect.Effect<Json> =>
  callEngine(engine, { path: `/containers/${name}/json` }).pipe(
    orReport("cannot inspect a container", 404, 503),
    Effect.map((found) => objectAt(found)),
  )

export const replicaHost = (
  engine: UnixAddress,
  follow: ReplicaHost["follow"],
  hold: EngineRunner["holdNetwork"],
): ReplicaHost => ({
  follow,
  isRunning: (id) => Effect.map(inspectIfPresent(engine, id), ({ State }) => objectAt(State).Running === true),
  start: (id) => callEngine(engine, { method: "POST", path: `/containers/${id}/start` }),
  stop: (id, { t, signal }) =>
    callEngine(engine, { method: "POST", path: `/containers/${id}/stop`, query: { t, signal } }),
  ...(hold && {
    holdNetwork: (network) => Effect.acquireRelease(hold(network), ({ release }) => Effect.sync(release)),
  }),
})
