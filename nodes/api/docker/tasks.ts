import * as Effect from "effect/Effect"
import type { Gateway } from "../backend.ts"
import { ask, list } from "../control-request.ts"
import { json } from "../http/reply.ts"
import { fromAnswer, type Route, route } from "../http/route.ts"

/** The routes that list and inspect tasks. */
export const taskRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/tasks", (call) =>
    Effect.gen(function* () {
      const filters = yield* fromAnswer(call.filters())
      return yield* list(gateway, { op: "task.list", filters })
    }),
  ),
  route("GET", "/tasks/:name", (call) =>
    Effect.map(ask(gateway, { op: "task.inspect", name: call.param("name") }), (task) => json(task)),
  ),
]
