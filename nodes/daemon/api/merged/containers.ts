import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { containerNameLabel } from "../../../../core/model/labels/project-labels.ts"
import { taskNameLabel } from "../../../agent/container-request.ts"
import type { Gateway } from "../../../api/backend.ts"
import { withTaskNames } from "../../../api/docker/name-filter.ts"
import { forcedNodeEndpoint } from "../../../api/docker/node-endpoint.ts"
import { wordOf } from "../../../api/docker/prune.ts"
import { startReplica, successorOf } from "../../../api/guards/replica-starts.ts"
import { objectAt } from "../../../api/http/json.ts"
import { ApiLevel, splitVersion } from "../../../api/http/protocol-version.ts"
import { json } from "../../../api/http/reply.ts"
import { type Call, fromAnswer, limitOf, type Route, route } from "../../../api/http/route.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { addressOption } from "../../../engine/docker/attachments.ts"
import { callEngine } from "../../engine/engine-client.ts"
import type { EngineRunner } from "../../engine/engine-runner.ts"
import { inspectIfPresent, replicaHost } from "../../engine/replica-host.ts"
import type { AttachedClients } from "../proxy/attached-clients.ts"
import type { Change } from "../proxy/forward-json.ts"
import { swarmNetworkIds } from "./networks.ts"

/** Whether the engine's response names the networks of containers. */
export const showsNetworks = (method: string, url: string): boolean =>
  method === "GET" && /^\/containers\/([^/?]+\/)?json(\?|$)/.test(splitVersion(url).url)

/**
 * The routes that list and inspect containers. They return the engine's response, with the swarm's networks in place of
 * the bridges behind them. Clients compare these IDs with those of the networks they asked for; docker compose
 * recreates containers whose IDs differ.
 */
export const containerRoutes = (engine: UnixAddress): ReadonlyArray<Route> => [
  route("GET", "/containers/json", (call) => list(engine, call)),
  route("GET", "/containers/:id/json", (call) =>
    Effect.gen(function* () {
      const path = `/v${yield* ApiLevel}/containers/${encodeURIComponent(call.param("id"))}/json?size=${call.flag("size")}`
      return json(inClusterNames(yield* callEngine(engine, { path }), yield* swarmNetworkIds(engine)))
    }),
  ),
]

const list = Effect.fnUntraced(function* (engine: UnixAddress, call: Call) {
  const { "is-task": task, network, ...filters } = yield* fromAnswer(call.filters())
  const networks = yield* swarmNetworkIds(engine)
  // A network may be given by ID, by name, or by the name that its bridge got because the plain name was taken.
  const inEngine = (name: string) => [
    name,
    ...[...networks].map(([engineId, id]) => (id === name ? engineId : `${name}.${id}`)),
  ]
  const name = filters.name && withTaskNames(filters.name, yield* namedTasks(engine))
  const wanted = { ...filters, ...(name && { name }), ...(network && { network: network.flatMap(inEngine) }) }
  // To the engine, tasks differ from other containers only by their label. The limit applies after this filter.
  const isTask = task && (yield* fromAnswer(wordOf({ "is-task": task }, "is-task", false)))
  const limit = yield* fromAnswer(limitOf(call))
  const found = yield* callEngine(engine, {
    path: `/v${yield* ApiLevel}/containers/json`,
    query: {
      all: call.flag("all") || limit > 0,
      size: call.flag("size"),
      limit: task ? 0 : limit,
      filters: wanted,
    },
  })
  const chosen = (Array.isArray(found) ? found : []).filter(
    (one) => isTask === undefined || taskLabel in objectAt(one, "Labels") === isTask,
  )
  return json((limit > 0 ? chosen.slice(0, limit) : chosen).map((one) => inClusterNames(one, networks)))
})

const namedTasks = (engine: UnixAddress) =>
  Effect.map(
    callEngine(engine, { path: "/containers/json", query: { all: true, filters: { label: [containerNameLabel] } } }),
    (found) =>
      (Array.isArray(found) ? found : [])
        .map((container) => objectAt(container, "Labels"))
        .map((labels) => ({ name: String(labels[taskNameLabel]), given: String(labels[containerNameLabel]) })),
  )

const starting = /^\/containers\/([^/?]+)\/(re)?start(\?.*)?$/

export const startsContainer = (method: string, url: string): boolean =>
  method === "POST" && starting.test(splitVersion(url).url)

interface StartOptions {
  readonly engine: UnixAddress
  readonly gateway: Gateway
  readonly attached: AttachedClients
  readonly hold: EngineRunner["holdNetwork"]
}

/** Answers a start or restart of a container that another one replaces, and passes other requests to `next`. */
export const startReplicas = ({ engine, gateway, attached, hold }: StartOptions, next: Change): Change =>
  Effect.fnUntraced(function* (asked) {
    const [, name, isRestart, query = ""] = starting.exec(splitVersion(asked.url).url) ?? []
    if (name === undefined) return yield* next(asked)

    // The engine reports a missing container itself.
    const { Id, Name } = yield* inspectIfPresent(engine, name)
    const { t, signal } = Object.fromEntries(new URLSearchParams(query))
    const request = { containerId: String(Id), ...(isRestart && { stop: { t, signal } }) }
    const host = replicaHost(engine, gateway.local().followReplica, hold)
    const isDone = yield* startReplica(gateway, host, request, () => attached.take(String(Id), String(Name)))
    return isDone ? (204 as const) : yield* next(asked)
  })

const executing = /^\/containers\/([^/?]+)\/exec(\?.*)?$/

export const createsExec = (method: string, url: string): boolean =>
  method === "POST" && executing.test(splitVersion(url).url)

/** Sends an `exec` in a replaced container to its successor, and passes other requests to `next`. */
export const execInReplicas = (engine: UnixAddress, gateway: Gateway, next: Change): Change =>
  Effect.fnUntraced(function* (asked) {
    const [, name] = executing.exec(splitVersion(asked.url).url) ?? []
    if (name === undefined) return yield* next(asked)

    const { Id } = yield* inspectIfPresent(engine, name)
    const successor = successorOf(gateway.local(), String(Id))
    const url = successor ? asked.url.replace(`/containers/${name}/`, `/containers/${successor}/`) : asked.url
    return { ...asked, url, release: () => {} }
  })

const taskLabel = "com.docker.swarm.task.id"

function inClusterNames(container: unknown, networks: ReadonlyMap<string, string>): unknown {
  const settings = objectAt(container, "NetworkSettings")
  if (!Predicate.isObject(settings.Networks)) return container
  const named = Object.entries(objectAt(settings.Networks)).map(([name, stored]): [string, unknown] => {
    const endpoint = withoutOwnOption(stored)
    const id = networks.get(String(objectAt(endpoint).NetworkID))
    if (id !== undefined) return [ownName(name, id), { ...objectAt(endpoint), NetworkID: id }]
    // A container that has never run has only the names of its networks.
    return [[...networks.values()].reduce(ownName, name), endpoint]
  })
  return { ...objectAt(container), NetworkSettings: { ...settings, Networks: Object.fromEntries(named) } }
}

function withoutOwnOption(endpoint: unknown): unknown {
  const { [addressOption]: own, ...others } = objectAt(endpoint, "DriverOpts")
  if (own === undefined) return endpoint
  return { ...objectAt(endpoint), DriverOpts: Object.keys(others).length > 0 ? others : null }
}

/**
 * The name of a swarm network, given its bridge's name. The bridge has the same name, followed by the network's ID if
 * that name was already taken in the engine.
 */
const ownName = (name: string, id: string): string => (name.endsWith(`.${id}`) ? name.slice(0, -id.length - 1) : name)

const disconnecting = /^\/networks\/([^/?]+)\/disconnect(\?.*)?$/

export const disconnects = (method: string, url: string): boolean =>
  method === "POST" && disconnecting.test(splitVersion(url).url)

/** Answers a disconnect of the node's own endpoint, which the engine does not know. Passes other requests to `next`. */
export const keepNodeEndpoints = (engine: UnixAddress, gateway: Gateway, next: Change): Change =>
  Effect.fnUntraced(function* (asked) {
    const [, network] = disconnecting.exec(splitVersion(asked.url).url) ?? []
    const name = network && (yield* forcedNodeEndpoint(gateway, decodeURIComponent(network), asked.body))
    if (!name) return yield* next(asked)

    const container = yield* inspectIfPresent(engine, name)
    return container.Id === undefined ? (200 as const) : yield* next(asked)
  })
