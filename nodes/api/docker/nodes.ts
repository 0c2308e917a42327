import * as Effect from "effect/Effect"
import { NodeSpec } from "../../../core/model/node.ts"
import type { Gateway } from "../backend.ts"
import { actorOf, ask, list } from "../control-request.ts"
import { parseVersion } from "../http/object-version.ts"
import { json, nothing } from "../http/reply.ts"
import { fromAnswer, type Route, route } from "../http/route.ts"

/** The routes that list, inspect, update and remove nodes. */
export const nodeRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/nodes", (call) =>
    Effect.gen(function* () {
      const filters = yield* fromAnswer(call.filters())
      return yield* list(gateway, { op: "node.list", filters })
    }),
  ),
  route("GET", "/nodes/:name", (call) =>
    Effect.map(ask(gateway, { op: "node.inspect", name: call.param("name") }), (node) => json(node)),
  ),
  route("POST", "/nodes/:name/update", (call) =>
    Effect.gen(function* () {
      const { value: spec } = yield* call.read(NodeSpec)
      const version = yield* fromAnswer(parseVersion("node", call.query("version") ?? ""))
      yield* ask(gateway, { op: "node.update", name: call.param("name"), version, spec, by: actorOf(gateway, call) })
      return nothing()
    }),
  ),
  route("DELETE", "/nodes/:name", (call) =>
    Effect.as(
      ask(gateway, {
        op: "node.remove",
        name: call.param("name"),
        force: call.flag("force"),
        by: actorOf(gateway, call),
      }),
      nothing(),
    ),
  ),
]
