import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { json } from "../../api/http/reply.ts"
import { type Route, route } from "../../api/http/route.ts"
import type { SwarmNode } from "../../node/swarm-node.ts"
import type { NetworkDoctor } from "../network/network-doctor.ts"

/**
 * GET /drydock/networks/ID/doctor: what all nodes on a network see of it, and what is wrong. Only managers serve it.
 */
export const doctorRoutes = (node: SwarmNode, doctor: NetworkDoctor): ReadonlyArray<Route> => [
  route("GET", "/drydock/networks/:id/doctor", (call) => {
    const id = call.param("id")
    const store = node.manager?.store
    if (store === undefined) return Effect.fail(apiError(503, "This node is not a swarm manager."))
    if (store.get("networks", id) === undefined) return Effect.fail(apiError(404, `network ${id} not found`))
    const nodes = store.find("nodes", "network", id)
    const named = nodes.map(({ ID, Description }) => ({ nodeId: ID, name: Description?.Hostname ?? ID }))
    return Effect.map(doctor.examine(id, named), (found) => json(found))
  }),
]
