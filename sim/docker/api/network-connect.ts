import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { listAt, objectAt } from "../../../nodes/api/json.ts"
import { nothing } from "../../../nodes/api/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/route.ts"
import type { ContainerNetwork } from "../../../nodes/engine/engine.ts"
import { engineBody } from "./body.ts"
import { endpointError } from "./endpoint-error.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"

/** `docker network connect` and `disconnect` for the engine's own networks. */
export const networkConnectRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/networks/:name/connect", (call) => change(gateway, engine, call, true)),
  route("POST", "/networks/:name/disconnect", (call) => change(gateway, engine, call, false)),
]

const bridge: ContainerNetwork = { id: "bridge", name: "bridge", aliases: [], addresses: [] }

const change = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call, joins: boolean) {
  const wanted = call.param("name")
  const { networks: local } = gateway.local()
  const network = local.find(({ Name }) => Name === wanted) ?? local.find(({ Id }) => Id.startsWith(wanted))
  if (network === undefined) return yield* Effect.fail(apiError(404, `network ${wanted} not found`))
  const body = yield* engineBody(call)
  const { Id, Name, Request, Settings } = yield* findContainer(engine, String(body.Container ?? ""))
  if (Settings === undefined) return yield* Effect.fail(apiError(403, "the networks of a task are the swarm's"))
  if (joins && (network.Name === "host" || network.Name === "none")) {
    const text =
      network.Name === "host"
        ? "cannot connect container to host network - container must be created in host network mode"
        : "container cannot be connected to multiple networks with one of the networks in private (none) mode"
    return yield* Effect.fail(apiError(400, text))
  }
  const endpoint = objectAt(body, "EndpointConfig")
  const wrong = joins ? endpointError(endpoint, network) : undefined
  if (wrong) return yield* Effect.fail(apiError(400, wrong))
  const before = Request.networks ?? [bridge]
  const isOn = before.some(({ name }) => name === network.Name)
  if (joins && isOn) {
    const text = `endpoint with name ${Name} already exists in network ${network.Name}`
    return yield* Effect.fail(apiError(403, text))
  }
  if (!joins && !isOn) {
    return yield* Effect.fail(apiError(500, `container ${Id} is not connected to network ${network.Name}`))
  }
  const { IPv4Address } = objectAt(endpoint, "IPAMConfig")
  const added: ContainerNetwork = {
    id: network.Id,
    name: network.Name,
    aliases: listAt(endpoint, "Aliases").map(String),
    addresses: typeof IPv4Address === "string" && IPv4Address !== "" ? [IPv4Address] : [],
  }
  const networks = joins ? [...before, added] : before.filter(({ name }) => name !== network.Name)
  yield* engine.request({
    op: "networks",
    containerId: Id,
    networks,
    settings: { ...Settings, Endpoints: { ...Settings.Endpoints, [network.Name]: endpoint } },
  })
  return nothing()
})
