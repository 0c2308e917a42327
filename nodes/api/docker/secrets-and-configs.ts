import * as Effect from "effect/Effect"
import type { GoType } from "../../../core/go/json/types.ts"
import { ConfigSpec, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import type { Gateway } from "../backend.ts"
import { ask, list } from "../control-request.ts"
import { parseVersion } from "../http/object-version.ts"
import { json, nothing } from "../http/reply.ts"
import { fromAnswer, type Route, route } from "../http/route.ts"

const specs: Readonly<Record<"secret" | "config", GoType<SecretSpec>>> = { secret: SecretSpec, config: ConfigSpec }

/** The routes of /secrets or of /configs, depending on `kind`. */
export const secretOrConfigRoutes = (gateway: Gateway, kind: "secret" | "config"): ReadonlyArray<Route> => [
  route("GET", `/${kind}s`, (call) =>
    Effect.gen(function* () {
      const filters = yield* fromAnswer(call.filters())
      return yield* list(gateway, { op: `${kind}.list`, filters })
    }),
  ),
  route("POST", `/${kind}s/create`, (call) =>
    Effect.gen(function* () {
      const { value: spec } = yield* call.read(specs[kind])
      return json(yield* ask(gateway, { op: `${kind}.create`, spec }), 201)
    }),
  ),
  route("GET", `/${kind}s/:name`, (call) =>
    Effect.map(ask(gateway, { op: `${kind}.inspect`, name: call.param("name") }), (found) => json(found)),
  ),
  route("POST", `/${kind}s/:name/update`, (call) =>
    Effect.gen(function* () {
      const { value: spec } = yield* call.read(specs[kind])
      const version = yield* fromAnswer(parseVersion(kind, call.query("version") ?? ""))
      yield* ask(gateway, { op: `${kind}.update`, name: call.param("name"), version, spec })
      return nothing()
    }),
  ),
  route("DELETE", `/${kind}s/:name`, (call) =>
    Effect.as(ask(gateway, { op: `${kind}.remove`, name: call.param("name") }), nothing(204)),
  ),
]
