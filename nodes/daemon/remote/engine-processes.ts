import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { taskIdLabel } from "../../agent/container-request.ts"
import { objectAt } from "../../api/http/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import type { NodeProcesses } from "../../protocol/node-processes.ts"
import { callEngine } from "../engine/engine-client.ts"
import { processesAnswer } from "./requests.ts"

export const listProcesses = (engine: UnixAddress, containerId: string): Effect.Effect<NodeProcesses, ApiError> =>
  Effect.flatMap(callEngine(engine, { path: `/containers/${containerId}/top` }), (body) =>
    Effect.mapError(Effect.fromResult(processesAnswer.decode(body)), () =>
      apiError(502, "the engine sent an invalid list of processes"),
    ),
  )

/** Kills a task's container. Managers may not kill the other containers of a host. */
export const killTask = Effect.fnUntraced(function* (engine: UnixAddress, containerId: string) {
  const { Config } = objectAt(yield* callEngine(engine, { path: `/containers/${containerId}/json` }))
  if (!objectAt(objectAt(Config).Labels)[taskIdLabel])
    return yield* Effect.fail(apiError(403, `container ${containerId} is not a task`))
  yield* callEngine(engine, { method: "POST", path: `/containers/${containerId}/kill` })
  return null
})
