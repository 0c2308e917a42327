import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { apiError, notFound } from "../../../core/errors.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { forcedNodeEndpoint } from "../../../nodes/api/docker/node-endpoint.ts"
import { type Json, listAt, objectAt } from "../../../nodes/api/http/json.ts"
import { nothing } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import type { ContainerNetwork } from "../../../nodes/engine/engine.ts"
import { missingNetwork } from "../engine/networks/endpoints.ts"
import { isOnNetwork, overlaysOf } from "../engine/networks/overlay-attachments.ts"
import { engineBody } from "./body.ts"
import { endpointError } from "./endpoint-error.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"

/** `docker network connect` and `disconnect` for standalone containers. */
export const networkConnectRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/networks/:name/connect", (call) => connect(gateway, engine, call)),
  route("POST", "/networks/:name/disconnect", (call) => disconnect(gateway, engine, call)),
]

const bridge: ContainerNetwork = { id: "bridge", name: "bridge", aliases: [], addresses: [] }

const connect = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { network, local, container, endpoint, before, isConnected, setNetworks } = yield* readRequest(
    gateway,
    engine,
    call,
    yield* engineBody(call),
  )
  const wrong = local && (exclusiveNetworks.get(local.Name) ?? endpointError(endpoint, local))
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
  const connected = yield* setNetworks([...before, added])
  if (Result.isSuccess(connected)) return nothing()
  const isMissing = connected.failure.message === missingNetwork(network.Name)
  return yield* Effect.fail(isMissing ? notFound("network", network.Name) : connected.failure)
})

const disconnect = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const body = yield* engineBody(call)
  const endpoint = yield* forcedNodeEndpoint(gateway, call.param("name"), body)
  if (endpoint && (yield* Effect.isFailure(findContainer(engine, endpoint)))) return nothing()

  const { network, local, container, before, isThis, isConnected, setNetworks } = yield* readRequest(
    gateway,
    engine,
    call,
    body,
  )
  const isKnown =
    local ||
    gateway
      .local()
      .joinedNetworks()
      .some(({ ID, Spec }) => [ID, Spec.Name].includes(network.Name))
  if (!isConnected && !isKnown) return yield* Effect.fail(notFound("network", network.Name))
  if (!isConnected)
    return yield* Effect.fail(apiError(500, `container ${container.Id} is not connected to network ${network.Name}`))

  yield* setNetworks(before.filter((other) => !isThis(other)))
  return nothing()
})

/** The networks that a container can join only when it is created, with the error for each. */
const exclusiveNetworks = new Map([
  ["host", "cannot connect container to host network - container must be created in host network mode"],
  ["none", "container cannot be connected to multiple networks with one of the networks in private (none) mode"],
])

/** Finds the network and the container that a request names. */
const readRequest = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call, body: Json) {
  const wanted = call.param("name")
  const { networks } = gateway.local()
  const local = networks.find(({ Name }) => Name === wanted) ?? networks.find(({ Id }) => Id.startsWith(wanted))

  const container = yield* findContainer(engine, String(body.Container ?? ""))
  const { Id, Request, Settings } = container
  if (Settings === undefined) return yield* Effect.fail(apiError(403, "the networks of a task are the swarm's"))

  const endpoint = objectAt(body, "EndpointConfig")
  const before = Request.networks ?? [bridge]
  // Only the managers know whether any other name is that of an overlay network.
  const attached = overlaysOf(container).find((address) => isOnNetwork(address, wanted))
  const network = local ?? { Name: attached?.Network ?? wanted, Id: attached?.NetworkID ?? wanted }
  const isThis = ({ name }: ContainerNetwork): boolean => name === network.Name || name === network.Id
  const isConnected = before.some(isThis)
  const settings = { ...Settings, Endpoints: { ...Settings.Endpoints, [network.Name]: endpoint } }
  const setNetworks = (networks: ReadonlyArray<ContainerNetwork>) =>
    engine.request({ op: "networks", containerId: Id, networks, settings })
  return { network, local, container, endpoint, before, isThis, isConnected, setNetworks }
})
