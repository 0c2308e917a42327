import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import type { Gateway, LocalView } from "../backend.ts"
import { plain } from "../http/reply.ts"
import { type Route, route } from "../http/route.ts"

const fresh = { "Cache-Control": "no-cache, no-store, must-revalidate", Pragma: "no-cache" }

/** /_ping. Clients read its headers to negotiate the API version and to detect features. */
export const pingRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/_ping", () => Effect.sync(() => ping(gateway.local(), "OK"))),
  route("HEAD", "/_ping", () => Effect.sync(() => ping(gateway.local(), ""))),
]

/** The response to a ping. Builder version 2 is BuildKit. */
const ping = (local: LocalView, body: string) =>
  HttpServerResponse.setHeaders(plain(body), { ...fresh, "Builder-Version": "2", Swarm: standing(local) })

const standing = ({ swarm, manager }: LocalView): string =>
  swarm === "active" ? `active/${manager ? "manager" : "worker"}` : swarm
