import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import type { Gateway, LocalView } from "../../../api/backend.ts"
import { plain } from "../../../api/http/reply.ts"
import { type Route, route } from "../../../api/http/route.ts"
import type { EngineState } from "../../engine/engine-state.ts"

const fresh = { "Cache-Control": "no-cache, no-store, must-revalidate", Pragma: "no-cache" }

/**
 * /_ping: succeeds as long as this daemon runs, even if the engine is down. Headers tell clients the API version, the
 * swarm's state and the engine's builder.
 */
export const pingRoutes = (engine: EngineState, gateway: Gateway): ReadonlyArray<Route> => {
  const answer = (body: string) =>
    Effect.map(engine.refresh, () => {
      const { builderVersion } = engine.info
      const builder = builderVersion === undefined ? {} : { "Builder-Version": builderVersion }
      return HttpServerResponse.setHeaders(plain(body), { ...fresh, ...builder, Swarm: swarmState(gateway.local()) })
    })
  return [route("GET", "/_ping", () => answer("OK")), route("HEAD", "/_ping", () => answer(""))]
}

const swarmState = ({ swarm, manager }: LocalView): string =>
  swarm === "active" ? `active/${manager ? "manager" : "worker"}` : swarm
