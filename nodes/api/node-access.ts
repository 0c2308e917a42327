import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../core/errors.ts"
import type { Gateway, NodeAccess } from "./backend.ts"
import { noManager } from "./control-request.ts"
import { json } from "./reply.ts"
import { type Route, route } from "./route.ts"

/** Their IDs must fit into the header of a stream. */
const services_max = 100

/** What a manager reports of the engines of all nodes. These routes need no quorum. */
export function nodeAccessRoutes(gateway: Gateway, nodes: NodeAccess): ReadonlyArray<Route> {
  const onManager = <A>(answer: () => Effect.Effect<A, ApiError>) =>
    Effect.suspend(() => {
      const error = noManager(gateway.local())
      return error ? Effect.fail(error) : Effect.map(answer(), (body) => json(body))
    })
  return [
    route("GET", "/drydock/usage", () => onManager(() => Effect.sync(nodes.usage))),
    route("GET", "/drydock/nodes/:id/stats", (call) =>
      onManager(() => {
        const serviceIds = call.query("services")?.split(",") ?? []
        if (serviceIds.length > services_max || !serviceIds.every((id) => /^\w{1,32}$/.test(id)))
          return Effect.fail(apiError(400, `services must be at most ${services_max} IDs with commas between them`))
        return nodes.taskStats(call.param("id"), serviceIds)
      }),
    ),
    route("POST", "/drydock/tasks/:id/exec", () =>
      Effect.fail(apiError(400, "this request needs the headers Connection: Upgrade and Upgrade: tcp")),
    ),
  ]
}
