import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import type { NodeProcesses } from "../../protocol/node-processes.ts"
import { callEngine } from "../engine-client.ts"
import { processesAnswer } from "./requests.ts"

export const listProcesses = (engine: UnixAddress, containerId: string): Effect.Effect<NodeProcesses, ApiError> =>
  Effect.flatMap(callEngine(engine, { path: `/containers/${containerId}/top` }), (body) =>
    Effect.mapError(Effect.fromResult(processesAnswer.decode(body)), () =>
      apiError(502, "the engine sent an invalid list of processes"),
    ),
  )
