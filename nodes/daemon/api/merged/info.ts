import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import type { Gateway, LocalView } from "../../../api/backend.ts"
import { infoWarnings, swarmSection } from "../../../api/docker/swarm-section.ts"
import { ApiLevel } from "../../../api/http/protocol-version.ts"
import { json } from "../../../api/http/reply.ts"
import { type Route, route } from "../../../api/http/route.ts"
import { isInSwarmMode } from "../../../engine/docker/describe.ts"
import type { EngineState } from "../../engine/engine-state.ts"
import { swarmModeWarning } from "../../engine/swarm-mode.ts"

/**
 * GET /info: the engine's response with the swarm's section. Clients request it before they list nodes, so it must work
 * while the engine is down. It then has what this node knows of its host, and a warning.
 */
export const infoRoutes = (engine: EngineState, gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/info", () =>
    Effect.gen(function* () {
      const own = yield* engine.ask(
        { path: `/v${yield* ApiLevel}/info` },
        (body) => (Predicate.isObject(body) ? body : {}),
        ({ message }) => Effect.succeed(withoutEngine(gateway.local(), message)),
      )
      const swarm = yield* swarmSection(gateway)
      const engineInfo: Readonly<Record<string, unknown>> = { ...own }
      const local = gateway.local()
      const SwarmModeWarning = isInSwarmMode(own) ? swarmModeWarning : undefined
      const warnings = [...(local.warnings ?? []), ...(SwarmModeWarning ? [SwarmModeWarning] : [])]
      const Warnings = infoWarnings(engineInfo.Warnings, { ...local, warnings })
      return json({
        ...engineInfo,
        Swarm: swarm,
        ...(Warnings && { Warnings }),
        ...(SwarmModeWarning && { SwarmModeWarning }),
      })
    }),
  ),
]

const withoutEngine = ({ hostname, engineVersion, cpus, memoryBytes }: LocalView, reason: string): object => ({
  Name: hostname,
  ServerVersion: engineVersion,
  NCPU: cpus,
  MemTotal: memoryBytes,
  Warnings: [`WARNING: ${reason}`],
})
