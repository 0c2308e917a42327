import * as Effect from "effect/Effect"
import type { Gateway } from "../../../api/backend.ts"
import { choiceOf, pruneSwarmNetworks } from "../../../api/docker/prune.ts"
import { objectAt } from "../../../api/http/json.ts"
import { json } from "../../../api/http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../../../api/http/route.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { callEngine } from "../../engine/engine-client.ts"
import { swarmNetworkLabel } from "./networks.ts"

/**
 * The routes for requests that the engine alone would answer wrongly, because it does not know the swarm's networks.
 */
export const engineWideRoutes = (engine: UnixAddress, gateway: Gateway): ReadonlyArray<Route> => [
  route("POST", "/networks/prune", (call) => pruneNetworks(engine, gateway, call)),
]

/** Removes the swarm's unused networks, then the engine's own. Bridges for swarm networks count as neither. */
const pruneNetworks = Effect.fnUntraced(function* (engine: UnixAddress, gateway: Gateway, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const chosen = yield* fromAnswer(choiceOf(filters, ["label", "label!", "until"], gateway.local().now))
  const removed = yield* pruneSwarmNetworks(gateway, chosen)
  const kept = { ...filters, "label!": [...(filters["label!"] ?? []), swarmNetworkLabel] }
  const own = yield* callEngine(engine, { method: "POST", path: "/networks/prune", query: { filters: kept } })
  const { NetworksDeleted } = objectAt(own)
  const all = [...removed, ...(Array.isArray(NetworksDeleted) ? NetworksDeleted : [])]
  return json({ NetworksDeleted: all.length > 0 ? all : null })
})
