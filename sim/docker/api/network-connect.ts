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
  route("POST", "/networks/:name/connect", (call) => connect(gateway, engine, call)),
  route("POST", "/networks/:name/disconnect", (call) => disconnect(gateway, engine, call)),
]

const bridge: ContainerNetwork = { id: "bridge", name: "bridge", aliases: [], addresses: [] }

const connect = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { network, container, endpoint, before, isConnected, setNetworks } = yield* readRequest(gateway, engine, call)
  const wrong = exclusiveNetworks.get(network.Name) ?? endpointError(endpoint, network)
  if (wrong) return yield* Effect.fail(apiError(400, wrong))
  if (isConnected) {
    const text = `endpoint with name ${container.Name} already exists in network ${network.Name}`
    return yield* Effect.fail(apiError(403, text))
  }

  const { IPv4Address } = objectAt(endpoint, "IPAMConfig")
  const added: ContainerNetwork = {
    id: network.Id,
    name: network.Name,
    aliases: listAt(endpoint, "Aliases").map(String),
    addresses: typeof IPv4Address === "string" && IPv4Address !== "" ? [IPv4Address] : [],
  }
  yield* setNetworks([...before, added])
  return nothing()
})

const disconnect = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { network, container, before, isConnected, setNetworks } = yield* readRequest(gateway, engine, call)
  if (!isConnected)
    return yield* Effect.fail(apiError(500, `container ${container.Id} is not connected to network ${network.Name}`))

  yield* setNetworks(before.filter(({ name }) => name !== network.Name))
  return nothing()
})

/** A container can only be created with these. */
const exclusiveNetworks = new Map([
  ["host", "cannot connect container to host network - container must be created in host network mode"],
  ["none", "container cannot be connected to multiple networks with one of the networks in private (none) mode"],
])

/** Finds the network and the container that a request names. */
const readRequest = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const wanted = call.param("name")
  const { networks: local } = gateway.local()
  const network = local.find(({ Name }) => Name === wanted) ?? local.find(({ Id }) => Id.startsWith(wanted))
  if (network === undefined) return yield* Effect.fail(apiError(404, `network ${wanted} not found`))

  const body = yield* engineBody(call)
  const container = yield* findContainer(engine, String(body.Container ?? ""))
  const { Id, Request, Settings } = container
  if (Settings === undefined) return yield* Effect.fail(apiError(403, "the networks of a task are the swarm's"))

  const endpoint = objectAt(body, "EndpointConfig")
  const before = Request.networks ?? [bridge]
  const isConnected = before.some(({ name }) => name === network.Name)
  const settings = { ...Settings, Endpoints: { ...Settings.Endpoints, [network.Name]: endpoint } }
  const setNetworks = (networks: ReadonlyArray<ContainerNetwork>) =>
    engine.request({ op: "networks", containerId: Id, networks, settings })
  return { network, container, endpoint, before, isConnected, setNetworks }
})
