import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { drydockVersion } from "../../../../core/version.ts"
import { listAt, objectAt } from "../../../api/http/json.ts"
import { apiVersion, highestApiVersion, lowerVersion } from "../../../api/http/protocol-version.ts"
import { json } from "../../../api/http/reply.ts"
import { type Route, route } from "../../../api/http/route.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { callEngine } from "../../engine/engine-client.ts"

/** GET /version: the engine's answer, with Drydock as a component of its own. */
export const versionRoutes = (engine: UnixAddress): ReadonlyArray<Route> => [
  route("GET", "/version", () =>
    Effect.map(callEngine(engine, { path: "/version" }), (answer) => {
      const own = Predicate.isObject(answer) ? objectAt(answer) : {}
      const platform = objectAt(own, "Platform").Name
      const named = typeof platform === "string" && platform !== "" ? `Drydock on ${platform}` : "Drydock"
      return json({
        ...own,
        Platform: { Name: named },
        Components: [
          ...listAt(own, "Components"),
          { Name: "Drydock", Version: drydockVersion, Details: { ApiVersion: highestApiVersion, Swarm: "Drydock" } },
        ],
        ApiVersion: lowerVersion(typeof own.ApiVersion === "string" ? own.ApiVersion : apiVersion, highestApiVersion),
      })
    }),
  ),
]
