import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { encodeAuth } from "../../../core/registry-auth.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { json } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import { engineBody } from "./body.ts"
import { diskUsage } from "./disk-usage.ts"
import type { LocalEngine } from "./local-engine.ts"
import { search } from "./registry.ts"

/** The routes of `docker system df`, `docker login` and `docker search`. */
export const systemRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/system/df", (call) => diskUsage(gateway, engine, call)),
  route("POST", "/auth", (call) => login(engine, call)),
  route("GET", "/images/search", (call) =>
    Effect.succeed(json(search(call.query("term") ?? "", Number(call.query("limit")) || 25))),
  ),
]

/** `docker login`. Registries outside the simulation accept any name and password. */
const login = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const body = yield* engineBody(call)
  const { username, password, identitytoken, serveraddress } = body
  const refused = engine.loginError(String(serveraddress), encodeAuth(body))
  if (refused) return yield* Effect.fail(apiError(401, refused))
  if (identitytoken || (username && password)) return json({ IdentityToken: "", Status: "Login Succeeded" })
  return yield* Effect.fail(apiError(401, "unauthorized: incorrect username or password"))
})
