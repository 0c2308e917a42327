import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { type ApiError, apiError } from "../../../../core/errors.ts"
import type { Network } from "../../../../core/model/network.ts"
import { orReport } from "../../../../core/or-report.ts"
import { queryOf } from "../../../../core/url-query.ts"
import { isOverlay } from "../../../../scheduler/allocator/networks.ts"
import type { Gateway } from "../../../api/backend.ts"
import { ask } from "../../../api/control-request.ts"
import { type Json, objectAt } from "../../../api/http/json.ts"
import { splitVersion } from "../../../api/http/protocol-version.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { addressOption } from "../../../engine/docker/attachments.ts"
import type { NetworkLease } from "../../../engine/docker/networks.ts"
import { resolverConfig } from "../../../engine/docker/resolver-config.ts"
import type { AttachmentRequest } from "../../../protocol/dispatcher.ts"
import { callEngine } from "../../engine/engine-client.ts"
import { isExactly, localNetwork } from "./networks.ts"

export interface AttachOptions {
  readonly engine: UnixAddress
  readonly gateway: Gateway
  /**
   * The cluster's networks that this node knows: all of them on a manager, and those that it is attached to on a
   * worker.
   */
  readonly known: () => ReadonlyArray<Network>
  /** Returns a lease on the engine's network that represents a network of the cluster. */
  readonly hold: (network: Network) => Effect.Effect<NetworkLease, ApiError>
  /**
   * Like `hold`, but with an address from the cluster. Returns undefined if the cluster's networks do not span hosts,
   * or none has this name.
   */
  readonly attach?: (asked: Omit<AttachmentRequest, "id">) => Effect.Effect<NetworkLease | undefined, ApiError>
  /** Gives a container its addresses before it starts. Call the result after the start. */
  readonly reattach?: (container: string) => Effect.Effect<() => void, ApiError>
}

/** A request to the engine that may name networks of the swarm. */
export interface NamedRequest {
  /** The URL, with version and query. */
  readonly url: string
  readonly body: unknown
}

/**
 * A request in which swarm networks have the engine's names. `release` ends the leases on the networks that it needs.
 */
export interface TranslatedRequest extends NamedRequest {
  readonly release: () => void
}

const connecting = /^\/networks\/([^/]+)\/(connect|disconnect)$/
const starting = /^\/containers\/([^/]+)\/(?:re)?start$/

/** Whether a request may involve swarm networks: creating, starting, connecting and disconnecting containers. */
export const namesNetworks = (method: string, url: string): boolean => {
  const path = pathOf(url)
  return method === "POST" && (path === "/containers/create" || connecting.test(path) || starting.test(path))
}

/**
 * Replaces the names of swarm networks by the names of the engine's bridges for them, and adds the swarm's addresses.
 */
export const withEngineNames =
  (options: AttachOptions) =>
  ({ url, body }: NamedRequest): Effect.Effect<TranslatedRequest, ApiError> => {
    const [, started] = starting.exec(pathOf(url)) ?? []
    if (started !== undefined && options.reattach)
      return Effect.map(options.reattach(started), (release) => ({ url, body, release }))
    if (started !== undefined || body === undefined) return Effect.succeed({ url, body, release: () => {} })
    const [, segment = "", verb] = connecting.exec(pathOf(url)) ?? []
    const asked = named(objectAt(body), verb === undefined ? creation : connection)
    const endpoints = objectAt(asked, "NetworkingConfig", "EndpointsConfig")
    const wanted = verb === undefined ? networksIn(asked) : [decodeURIComponent(segment)]
    const containerName = new URLSearchParams(queryOf(url)).get("name") ?? ""
    return Effect.gen(function* () {
      const leases = new Map<string, NetworkLease>()
      const release = () => {
        for (const lease of leases.values()) lease.release()
        leases.clear()
      }
      for (const name of new Set(wanted)) {
        const endpoint = named(objectAt(verb === undefined ? endpoints[name] : asked.EndpointConfig), endpointNames)
        const place = verb === "disconnect" ? undefined : placeIn(endpoint, containerName, asked.Hostname)
        const lease = yield* Effect.tapError(leaseOf(options, name, place), () => Effect.sync(release))
        if (lease === undefined) continue
        leases.set(name, lease)
        if (verb === "connect")
          yield* Effect.tapError(checkNotConnected(options.engine, lease.name, name, body), () => Effect.sync(release))
      }
      if (leases.size === 0) return { url, body, release }
      if (verb === undefined) return { url, body: renamed(asked, leases), release }
      const lease = leases.get(decodeURIComponent(segment))
      return {
        url: url.replace(`/networks/${segment}/`, `/networks/${encodeURIComponent(lease?.name ?? segment)}/`),
        body: lease?.endpoint ? { ...asked, EndpointConfig: merged(asked.EndpointConfig, lease) } : body,
        release,
      }
    })
  }

/** The names and the address that a container asks for on a network. */
type Place = Pick<AttachmentRequest, "names" | "laterNames" | "address">

function placeIn(endpoint: Json, containerName: string, hostname?: unknown): Place {
  const { Aliases } = endpoint
  const { IPv4Address } = objectAt(endpoint, "IPAMConfig")
  const given = new Set([containerName, ...(Array.isArray(Aliases) ? Aliases.map(String) : [])])
  const names = [...given].filter((name) => name !== "")
  const hasOwnHostname = typeof hostname === "string" && hostname !== "" && !given.has(hostname)
  // The container gets more names later: its short ID, a generated name if the request has none, and its host name.
  const laterNames = 1 + Number(containerName === "") + Number(hasOwnHostname)
  return { names, laterNames, ...(typeof IPv4Address === "string" && IPv4Address !== "" && { address: IPv4Address }) }
}

/** Merges an endpoint's settings with those from the cluster, which take precedence. */
function merged(endpoint: unknown, lease: NetworkLease): object {
  const asked = named(objectAt(endpoint), endpointNames)
  const kind = placeIn(asked, "").address === undefined ? "any" : "fixed"
  return { ...asked, ...lease.endpoint, DriverOpts: { ...objectAt(asked, "DriverOpts"), [addressOption]: kind } }
}

interface Names {
  readonly [name: string]: Names
}

/** The fields of a request to create a container that this file reads. */
const creation: Names = {
  HostConfig: { NetworkMode: {}, Dns: {}, DnsOptions: {} },
  NetworkingConfig: { EndpointsConfig: {} },
}
const connection: Names = { Container: {}, EndpointConfig: {} }
const endpointNames: Names = { Aliases: {}, IPAMConfig: { IPv4Address: {} }, MacAddress: {}, DriverOpts: {} }

/** Gives the fields listed in `names` their canonical spelling, because the engine accepts them in any letter case. */
function named(object: Json, names: Names): Json {
  const known = new Map(Object.keys(names).map((name) => [name.toLowerCase(), name]))
  const members = Object.entries(object).map(([key, value]): [string, unknown] => {
    const name = known.get(key.toLowerCase())
    const inner = name === undefined ? undefined : names[name]
    if (name === undefined || !inner) return [key, value]
    return [name, Object.keys(inner).length > 0 && Predicate.isObject(value) ? named(objectAt(value), inner) : value]
  })
  return Object.fromEntries(members)
}

const pathOf = (url: string): string => splitVersion(url).url.split("?", 1)[0] ?? "/"

const engineNetworkModes = /^(|default|bridge|host|none|container:.*)$/

function networksIn(body: Json): ReadonlyArray<string> {
  const mode = objectAt(body, "HostConfig").NetworkMode
  const endpoints = Object.keys(objectAt(body, "NetworkingConfig", "EndpointsConfig"))
  return [...(typeof mode === "string" ? [mode] : []), ...endpoints].filter((name) => !engineNetworkModes.test(name))
}

function renamed(body: Json, leases: ReadonlyMap<string, NetworkLease>): Json {
  const host = objectAt(body, "HostConfig")
  const { NetworkMode, Dns, DnsOptions } = host
  const networking = objectAt(body, "NetworkingConfig")
  const asked = objectAt(networking, "EndpointsConfig")
  const main = leases.get(String(NetworkMode))
  // Older clients name the main network only in `NetworkMode`.
  const names = new Set([...Object.keys(asked), ...(main?.endpoint ? [String(NetworkMode)] : [])])
  const endpoints = [...names].map((name): [string, unknown] => {
    const lease = leases.get(name)
    return [lease?.name ?? name, lease?.endpoint ? merged(asked[name], lease) : asked[name]]
  })
  const found = [...leases.values()].flatMap((lease) => lease.names ?? [])
  const own = { ...(Array.isArray(Dns) && { Dns }), ...(Array.isArray(DnsOptions) && { DnsOptions }) }
  return {
    ...body,
    HostConfig: {
      ...host,
      ...("NetworkMode" in host && { NetworkMode: main?.name ?? NetworkMode }),
      ...(found.length > 0 && resolverConfig(found, own)),
    },
    ...(endpoints.length > 0 && {
      NetworkingConfig: { ...networking, EndpointsConfig: Object.fromEntries(endpoints) },
    }),
  }
}

/**
 * Returns a lease on the cluster network with this name. Undefined if there is none, or if a local network has exactly
 * this name. The engine then resolves the name.
 */
const leaseOf = (
  options: AttachOptions,
  name: string,
  place: Place | undefined,
): Effect.Effect<NetworkLease | undefined, ApiError> =>
  Effect.gen(function* () {
    const { engine } = options
    const local = yield* localNetwork(engine, name)
    if (local && isExactly(local, name)) return undefined
    const network = yield* swarmNetwork(options, name)
    const { networkView, nodeId } = options.gateway.local()
    if (network && !network.Spec.Attachable && !networkView?.isOpenTo(network.ID, nodeId))
      return yield* Effect.fail(notAttachable(name, `network ${network.Spec.Name} not manually attachable`))
    if (options.attach && place && (!network || isOverlay(network))) {
      const attached = options.attach({ network: network?.ID ?? name, ...place })
      const lease = yield* Effect.mapError(attached, (error) =>
        error.status === 403 ? apiError(500, `Could not attach to network ${name}: ${error.message}`) : error,
      )
      if (lease) return lease
    }
    return network && (yield* options.hold(network))
  })

const notAttachable = (name: string, reason: string): ApiError =>
  apiError(500, `Could not attach to network ${name}: rpc error: code = PermissionDenied desc = ${reason}`)

/**
 * Refuses to connect a running container to a network that it is already on. A container that is not running is
 * disconnected first, because the engine would keep the endpoint's first settings, while Swarm takes the last.
 */
const checkNotConnected = Effect.fnUntraced(function* (
  engine: UnixAddress,
  bridge: string,
  name: string,
  body: unknown,
) {
  const { Container } = named(objectAt(body), { Container: {} })
  const path = `/containers/${encodeURIComponent(String(Container))}/json`
  const found = yield* callEngine(engine, { path }).pipe(orReport("cannot inspect a container", 404))
  if (!(bridge in objectAt(found, "NetworkSettings", "Networks"))) return
  if (objectAt(found, "State").Running === true)
    return yield* Effect.fail(apiError(409, `${Container} is already attached to network ${name}`))
  const disconnect = `/networks/${encodeURIComponent(bridge)}/disconnect`
  yield* callEngine(engine, { method: "POST", path: disconnect, body: { Container, Force: true } })
})

/** How long to wait for this manager to apply what the leader has committed. */
const lag_ms = 2_000

const swarmNetwork = ({ gateway, known }: AttachOptions, name: string): Effect.Effect<Network | undefined> =>
  Effect.gen(function* () {
    const here = () => known().find(({ ID, Spec }) => ID === name || Spec.Name === name)
    const inspected = yield* Effect.match(ask(gateway, { op: "network.inspect", name }), {
      onFailure: ({ status }) => ({ id: undefined, status }),
      onSuccess: (network) => ({ id: objectAt(network).Id, status: 200 }),
    })
    if (inspected.status === 404) return undefined
    // A node that cannot ask the cluster uses the networks that it knows.
    if (inspected.id === undefined) return here()
    for (let waited = 0; waited < lag_ms; waited += 50) {
      const found = known().find(({ ID }) => ID === inspected.id)
      if (found) return found
      yield* Effect.sleep("50 millis")
    }
    return undefined
  })
