import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import { atLeast } from "../../../../core/api-version.ts"
import { type ApiError, apiError, notFound } from "../../../../core/errors.ts"
import { NetworkCreate, predefinedNetworks, serviceNetworks } from "../../../../core/model/network.ts"
import { orReport } from "../../../../core/or-report.ts"
import type { Gateway } from "../../../api/backend.ts"
import { ask } from "../../../api/control-request.ts"
import { networkScopes, noConfiguration } from "../../../api/docker/networks.ts"
import { type Json, objectAt } from "../../../api/http/json.ts"
import { ApiLevel } from "../../../api/http/protocol-version.ts"
import { json, nothing } from "../../../api/http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../../../api/http/route.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { joinedNetwork } from "../../../manager/controlapi/network-services.ts"
import { swarmNetworks } from "../../../manager/controlapi/networks.ts"
import { nameTaken } from "../../../manager/controlapi/validate-network.ts"
import { callEngine } from "../../engine/engine-client.ts"
import { listResponse } from "../list-stream.ts"

/** Label of an engine's bridge for a swarm network. Its value is the swarm network's ID. */
export const swarmNetworkLabel = "com.docker.swarm.network.id"

interface EngineAndSwarm {
  readonly engine: UnixAddress
  readonly gateway: Gateway
}

/** /networks: the engine's networks and the swarm's in one list. Bridges for swarm networks are hidden. */
export const networkRoutes = (both: EngineAndSwarm): ReadonlyArray<Route> => [
  route("GET", "/networks", (call) => list(both, call)),
  route("POST", "/networks/create", (call) => create(both, call)),
  route("GET", "/networks/:name", (call) => inspect(both, call)),
  route("DELETE", "/networks/:name", (call) => remove(both, call)),
]

const list = Effect.fnUntraced(function* ({ engine, gateway }: EngineAndSwarm, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const asked = callEngine(engine, { path: "/networks", query: { filters: call.query("filters") } })
  // A deploy lists the stack's networks. They belong to the swarm, so it must work without the engine.
  const own = yield* filters.label || filters.scope?.includes("swarm") ? unlessAway(asked) : asked
  // A host that cannot ask the cluster lists the networks that it has joined.
  const swarm = yield* Effect.catch(ask(gateway, { op: "network.list", filters }), () =>
    Effect.succeed(swarmNetworks(gateway.local().joinedNetworks(), filters)),
  )
  return listResponse([...objects(swarm), ...objects(own).filter(isLocal)])
})

/**
 * Looks for an engine's network with this ID or name, then for a swarm network, then for an engine's network with this
 * ID prefix.
 */
const inspect = Effect.fnUntraced(function* ({ engine, gateway }: EngineAndSwarm, call: Call) {
  const name = call.param("name")
  const scope = call.query("scope") ?? ""
  const verbose = yield* fromAnswer(call.bool("verbose"))
  const usage = atLeast(yield* ApiLevel, "1.52")
  if (!networkScopes.includes(scope)) return yield* Effect.fail(notFound("network", name))
  const found = yield* Effect.result(localNetwork(engine, name, verbose))
  const isAway = Result.isFailure(found) && found.failure.status === 503
  if (Result.isFailure(found) && (!isAway || scope === "local")) return yield* Effect.fail(found.failure)
  const local = Result.isSuccess(found) ? found.success : undefined
  if (local && scope !== "swarm" && isExactly(local, name)) return json(local)
  if (scope === "local") return local ? json(local) : yield* Effect.fail(notFound("network", name))
  return yield* Effect.matchEffect(
    ask(gateway, { op: "network.inspect", name, node: gateway.local().nodeId, verbose, ...(usage && { usage }) }),
    {
      onSuccess: (network) => Effect.map(withContainers(engine, network), (whole) => json(whole)),
      onFailure: (error) => {
        // Services may be attached to bridge and host, so these can also be inspected as networks of the swarm.
        if (local && scope !== "swarm") return Effect.succeed(json(local))
        if (local && serviceNetworks.includes(String(local.Name)))
          return Effect.succeed(json({ ...local, Scope: "swarm" }))
        const { networkView, nodeId } = gateway.local()
        const joined =
          error.status === 503 ? networkView && joinedNetwork(networkView, nodeId, name, verbose) : undefined
        if (joined) return Effect.map(withContainers(engine, joined), (whole) => json(whole))
        // The network may be a local one of the engine, which is down, so the engine's error is returned.
        if (isAway) return Effect.fail(found.failure)
        return Effect.fail(error.status === 503 ? notFound("network", name) : error)
      },
    },
  )
})

const create = Effect.fnUntraced(function* ({ engine, gateway }: EngineAndSwarm, call: Call) {
  const { value: spec } = yield* call.read(NetworkCreate)
  if (spec.Name.trim() === "") return yield* Effect.fail(apiError(400, "invalid name: name is empty"))
  if (spec.Driver === "overlay" || spec.Scope === "swarm") {
    const known = yield* unlessAway(localNetwork(engine, spec.Name))
    if (known?.Name === spec.Name && !predefinedNetworks.includes(spec.Name))
      return yield* Effect.fail(nameTaken(spec.Name))
    const pattern = spec.ConfigFrom?.Network
    if (pattern && (yield* localNetwork(engine, pattern))?.ConfigOnly !== true)
      return yield* Effect.fail(noConfiguration(pattern))
    return json(yield* ask(gateway, { op: "network.create", spec: { ...spec, Driver: spec.Driver || "overlay" } }), 201)
  }
  // A name is unique among the networks of both the engine and the swarm.
  const inSwarm = yield* swarmNetworkNamed(gateway, spec.Name)
  if (inSwarm) return yield* Effect.fail(nameTaken(spec.Name))
  const created = yield* callEngine(engine, { method: "POST", path: "/networks/create", body: spec })
  if (gateway.local().swarm === "active") yield* refuseGlobal(engine, spec.Driver, String(objectAt(created).Id))
  return json(created, 201)
})

const ownDrivers = ["", "bridge", "ipvlan", "macvlan"]

/**
 * Refuses and removes a network of a legacy plugin that spans hosts, which Swarm does not allow. The scope is only
 * known once the network exists.
 */
const refuseGlobal = Effect.fnUntraced(function* (engine: UnixAddress, driver = "", id: string) {
  if (ownDrivers.includes(driver) || (yield* localNetwork(engine, id))?.Scope !== "global") return
  yield* callEngine(engine, { method: "DELETE", path: `/networks/${id}` })
  const text = `legacy plugin ${driver} of type NetworkDriver is not supported in swarm mode`
  return yield* Effect.fail(apiError(400, text))
})

const remove = Effect.fnUntraced(function* ({ engine, gateway }: EngineAndSwarm, call: Call) {
  const name = call.param("name")
  const local = yield* localNetwork(engine, name)
  const asked = local && !isExactly(local, name) ? yield* swarmNetworkNamed(gateway, name) : undefined
  if (local && !asked) {
    yield* callEngine(engine, { method: "DELETE", path: `/networks/${encodeURIComponent(name)}` })
    return nothing(204)
  }
  yield* Effect.mapError(ask(gateway, { op: "network.remove", name }), (error) =>
    error.status === 503 ? notFound("network", name) : error,
  )
  return nothing(204)
})

/** A local network of the engine, looked up as the engine does; undefined if there is none. */
export const localNetwork = (
  engine: UnixAddress,
  name: string,
  verbose = false,
): Effect.Effect<Json | undefined, ApiError> => {
  const query = verbose ? { verbose } : {}
  return Effect.matchEffect(callEngine(engine, { path: `/networks/${encodeURIComponent(name)}`, query }), {
    onFailure: (error) => (error.status === 404 ? Effect.succeed(undefined) : Effect.fail(error)),
    onSuccess: (body) => {
      const network = objectAt(body)
      return Effect.succeed(isLocal(network) ? network : undefined)
    },
  })
}

/** Returns undefined instead of failing if the engine does not respond. */
const unlessAway = <A>(asked: Effect.Effect<A, ApiError>): Effect.Effect<A | undefined, ApiError> =>
  Effect.catch(asked, (error) => (error.status === 503 ? Effect.succeed(undefined) : Effect.fail(error)))

export const isExactly = (network: Json, name: string): boolean => network.Id === name || network.Name === name

const swarmNetworkNamed = (gateway: Gateway, name: string): Effect.Effect<boolean> =>
  Effect.match(ask(gateway, { op: "network.inspect", name }), {
    onFailure: () => false,
    onSuccess: (network) => objectAt(network).Name === name || objectAt(network).Id === name,
  })

/**
 * Adds this engine's containers on a swarm network to those that the swarm knows. They are read from the network's
 * bridge.
 */
const withContainers = (engine: UnixAddress, network: unknown): Effect.Effect<unknown> => {
  const { Id } = objectAt(network)
  if (typeof Id !== "string") return Effect.succeed(network)
  const query = { filters: { label: [`${swarmNetworkLabel}=${Id}`] } }
  return Effect.gen(function* () {
    const bridges = objects(yield* callEngine(engine, { path: "/networks", query }))
    const found: Array<Json> = []
    for (const bridge of bridges) {
      found.push(objectAt(yield* callEngine(engine, { path: `/networks/${String(bridge.Id)}` }), "Containers"))
    }
    if (found.length === 0) return network
    return { ...objectAt(network), Containers: Object.assign({}, objectAt(network, "Containers"), ...found) }
  }).pipe(
    orReport("cannot list the containers of a network", 404),
    Effect.map((merged) => merged ?? network),
  )
}

/**
 * Whether a network is local: neither a bridge for one of this swarm's networks, nor a network of the engine's own
 * swarm mode.
 */
export const isLocal = (network: Json): boolean => network.Scope !== "swarm" && swarmNetworkOf(network) === undefined

/** ID of the swarm network that an engine's network belongs to; undefined for local networks. */
function swarmNetworkOf(network: Json): string | undefined {
  const label = objectAt(network, "Labels")[swarmNetworkLabel]
  return typeof label === "string" ? label : undefined
}

/** Swarm network IDs by the ID of the engine's network for them. */
export const swarmNetworkIds = (engine: UnixAddress): Effect.Effect<ReadonlyMap<string, string>, ApiError> => {
  const query = { filters: { label: [swarmNetworkLabel] } }
  return Effect.map(
    callEngine(engine, { path: "/networks", query }),
    (found) => new Map(objects(found).map((network) => [String(network.Id), swarmNetworkOf(network) ?? ""])),
  )
}

const objects = (value: unknown): ReadonlyArray<Json> =>
  Array.isArray(value) ? value.filter(Predicate.isObject).map((one) => objectAt(one)) : []
