import * as Effect from "effect/Effect"
import { atLeast } from "../../../core/api-version.ts"
import { type ApiError, apiError, notFound } from "../../../core/errors.ts"
import { localDrivers, NetworkCreate, predefinedNetworks, serviceNetworks } from "../../../core/model/network.ts"
import { networkFilterError, networkMatches } from "../../manager/controlapi/network-filters.ts"
import { joinedNetwork } from "../../manager/controlapi/network-services.ts"
import { swarmNetworks } from "../../manager/controlapi/networks.ts"
import { renderNetworkStatus } from "../../manager/controlapi/render-network.ts"
import { nameTaken } from "../../manager/controlapi/validate-network.ts"
import type { Gateway, LocalEndpoint, LocalNetwork } from "../backend.ts"
import { ask } from "../control-request.ts"
import { ApiLevel } from "../http/protocol-version.ts"
import { json, nothing } from "../http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../http/route.ts"

/** /networks: both swarm networks and the engine's local ones. */
export const networkRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/networks", (call) => list(gateway, call)),
  route("POST", "/networks/create", (call) => create(gateway, call)),
  route("GET", "/networks/:name", (call) => inspect(gateway, call)),
  route("DELETE", "/networks/:name", (call) => remove(gateway, call)),
]

const list = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const wrong = networkFilterError(filters)
  if (wrong) return yield* Effect.fail(wrong)
  // A host that cannot query the cluster lists the swarm networks that it is on.
  const { networks, joinedNetworks, engineNetworks = [] } = gateway.local()
  const swarm = yield* Effect.catch(ask(gateway, { op: "network.list", filters }), () =>
    Effect.succeed(swarmNetworks(joinedNetworks(), filters)),
  )
  const local = networks.filter((network) => networkMatches(network, filters))
  const listed = Array.isArray(swarm) ? swarm : []
  const removed = swarmNetworks(engineNetworks, filters).filter(({ Id }) => !listed.some((other) => other.Id === Id))
  return json([...listed, ...removed, ...local.map((network) => renderLocalNetwork(network))])
})

/** Looks for a local network by ID or name, then for a swarm network, then for a local one by ID prefix. */
const inspect = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const name = call.param("name")
  const scope = call.query("scope") ?? ""
  const verbose = yield* fromAnswer(call.bool("verbose"))
  const usage = atLeast(yield* ApiLevel, "1.52")
  if (!networkScopes.includes(scope)) return yield* Effect.fail(notFound("network", name))
  const local = gateway.local().networks
  const own = scope === "swarm" ? undefined : exactly(local, name)
  if (own) {
    const endpoints = gateway.engine?.endpoints(own) ?? {}
    const addresses = Object.values(endpoints).map(({ IPv4Address }) => IPv4Address)
    return json({
      ...renderLocalNetwork(own, endpoints),
      ...(usage && { Status: renderNetworkStatus(own.IPAM, addresses) }),
    })
  }
  if (scope === "local") return yield* Effect.fail(notFound("network", name))
  return yield* Effect.catch(
    Effect.map(
      ask(gateway, { op: "network.inspect", name, node: gateway.local().nodeId, verbose, ...(usage && { usage }) }),
      (network) => json(network),
    ),
    (error) => {
      const own = scope === "swarm" ? undefined : startingWith(local, name)
      const { networkView, nodeId } = gateway.local()
      const joined = error.status === 503 ? networkView && joinedNetwork(networkView, nodeId, name, verbose) : undefined
      const fallback = own ? renderLocalNetwork(own) : (scope === "swarm" && predefined(local, name)) || joined
      return fallback ? Effect.succeed(json(fallback)) : Effect.fail(clusterless(error, name))
    },
  )
})

/** The valid scopes; "" matches any. */
export const networkScopes: ReadonlyArray<string> = ["", "local", "swarm"]

const exactly = (local: ReadonlyArray<LocalNetwork>, name: string): LocalNetwork | undefined =>
  local.find(({ Id }) => Id === name) ?? local.find(({ Name }) => Name === name)

const startingWith = (local: ReadonlyArray<LocalNetwork>, prefix: string): LocalNetwork | undefined => {
  const found = local.filter(({ Id }) => Id.startsWith(prefix))
  return found.length === 1 ? found[0] : undefined
}

/**
 * Renders bridge or host as a swarm network. Services can attach to them, so they can also be inspected with swarm
 * scope.
 */
const predefined = (local: ReadonlyArray<LocalNetwork>, name: string): object | undefined => {
  const own = exactly(local, name)
  return own && serviceNetworks.includes(own.Name) ? { ...renderLocalNetwork(own), Scope: "swarm" } : undefined
}

/** Turns a 503 into "network not found", so that an unknown network is a 404 on a host that is not a manager. */
const clusterless = (error: ApiError, name: string): ApiError =>
  error.status === 503 ? notFound("network", name) : error

export const noConfiguration = (name: string): ApiError =>
  apiError(404, `configuration network "${name}" does not exist`)

const engineOwn = [...predefinedNetworks, "docker_gwbridge"]

const create = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const { value: spec } = yield* call.read(NetworkCreate)
  if (spec.Name.trim() === "") return yield* Effect.fail(apiError(400, "invalid name: name is empty"))
  const driver = spec.Driver || "bridge"
  if (driver !== "overlay" && !localDrivers.includes(driver)) {
    return yield* Effect.fail(apiError(404, `plugin "${driver}" not found`))
  }
  if (driver !== "overlay" && spec.Scope !== "swarm") return yield* createLocal(gateway, { ...spec, Driver: driver })
  if (exactly(gateway.local().networks, spec.Name) && !predefinedNetworks.includes(spec.Name)) {
    return yield* Effect.fail(nameTaken(spec.Name))
  }
  if (gateway.local().engineNetworks?.some(({ Spec }) => Spec.Name === spec.Name))
    return yield* Effect.fail(nameTaken(spec.Name))
  const pattern = spec.ConfigFrom?.Network
  if (pattern && exactly(gateway.local().networks, pattern)?.ConfigOnly !== true)
    return yield* Effect.fail(noConfiguration(pattern))
  return json(yield* ask(gateway, { op: "network.create", spec: { ...spec, Driver: driver } }), 201)
})

/** Creates a local network on the embedded engine. */
const createLocal = Effect.fnUntraced(function* (gateway: Gateway, spec: NetworkCreate) {
  const { engine } = gateway
  if (!engine) {
    return yield* Effect.fail(apiError(501, "networks of a single engine cannot be created here: use --driver overlay"))
  }
  const network = yield* engine.createNetwork(spec, gateway.local().now)
  return json({ Id: network.Id, Warning: "" }, 201)
})

/** The local network with this ID prefix, unless a swarm network matches too. */
const byPrefixOnly = (gateway: Gateway, local: ReadonlyArray<LocalNetwork>, prefix: string) => {
  const found = startingWith(local, prefix)
  const inSwarm = Effect.match(ask(gateway, { op: "network.inspect", name: prefix }), {
    onSuccess: () => undefined,
    onFailure: () => found,
  })
  return found ? inSwarm : Effect.succeed(undefined)
}

const remove = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const name = call.param("name")
  const { networks } = gateway.local()
  const own = exactly(networks, name) ?? (yield* byPrefixOnly(gateway, networks, name))
  if (own && gateway.engine && !engineOwn.includes(own.Name)) {
    yield* gateway.engine.removeNetwork(own)
    return nothing(204)
  }
  if (own) {
    const why = predefinedNetworks.includes(own.Name) ? `${own.Name} is a pre-defined network` : `${own.Name} is in use`
    return yield* Effect.fail(apiError(403, `${why} and cannot be removed`))
  }
  yield* Effect.mapError(ask(gateway, { op: "network.remove", name }), (error) => clusterless(error, name))
  return nothing(204)
})

/** A network of the engine itself, as GET /networks shows it. */
const renderLocalNetwork = (
  network: LocalNetwork,
  Containers: Readonly<Record<string, LocalEndpoint>> = {},
): object => ({
  Name: network.Name,
  Id: network.Id,
  Created: network.Created ?? "0001-01-01T00:00:00Z",
  Scope: "local",
  Driver: network.Driver,
  EnableIPv4: true,
  EnableIPv6: network.EnableIPv6 ?? false,
  IPAM: {
    Driver: network.IPAM?.Driver ?? "default",
    Options: network.IPAM?.Options ?? null,
    Config: network.IPAM?.Config ?? [],
  },
  Internal: network.Internal ?? false,
  Attachable: network.Attachable ?? false,
  Ingress: false,
  ConfigFrom: network.ConfigFrom ?? { Network: "" },
  ConfigOnly: network.ConfigOnly ?? false,
  Containers,
  Options: network.Options ?? {},
  Labels: network.Labels ?? {},
})
