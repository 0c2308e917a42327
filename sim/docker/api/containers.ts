import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { atLeast } from "../../../core/api-version.ts"
import { apiError } from "../../../core/errors.ts"
import { type Entry, partsOf } from "../../../core/files/entry.ts"
import { containerNameLabel } from "../../../core/model/labels/project-labels.ts"
import { randomBytes } from "../../../core/platform/crypto.ts"
import { anonymousHeader, type Gateway, type StopQuery } from "../../../nodes/api/backend.ts"
import { withTaskNames } from "../../../nodes/api/docker/name-filter.ts"
import { startReplica } from "../../../nodes/api/guards/replica-starts.ts"
import { checkMountedVolumes } from "../../../nodes/api/guards/volume-guards.ts"
import { listAt, objectAt } from "../../../nodes/api/http/json.ts"
import { ApiLevel } from "../../../nodes/api/http/protocol-version.ts"
import { json, nothing, streamed } from "../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer, limitOf, type Route, route } from "../../../nodes/api/http/route.ts"
import { explainClosedPort } from "../../../nodes/diagnosis/closed-ports.ts"
import type { ContainerRequest } from "../../../nodes/engine/engine.ts"
import { hostnameOf, isUp, type SimulatedContainer } from "../engine/containers/container.ts"
import { cpusError } from "../engine/containers/container-error.ts"
import { networkOwner } from "../engine/networks/local-sandbox.ts"
import { withVolumesFrom } from "../engine/volumes/volumes-from.ts"
import { completeMounts, copyWarnings, hostFoldersOf } from "./bind-mounts.ts"
import { engineBody } from "./body.ts"
import { renderContainer } from "./container-inspect.ts"
import { containerFilterError, containerMatches, renderListed } from "./container-list.ts"
import { containerLogs } from "./container-logs.ts"
import { containerName } from "./container-name.ts"
import { lacksCommand, limitsOf, readCreateBody } from "./create-body.ts"
import { endpointError } from "./endpoint-error.ts"
import { resize } from "./exec.ts"
import { findContainer } from "./find.ts"
import { hostConfigError, hostConfigWarnings } from "./host-config-error.ts"
import { removeLink, withLinks } from "./links.ts"
import type { LocalEngine } from "./local-engine.ts"
import { providePackages } from "./mounted-packages.ts"
import { isOwnPlatform } from "./platform.ts"
import { begin, isActive, isRunning, kill, replicaHost, stop } from "./start-stop.ts"

/** /containers of a simulated host, for tasks and standalone containers. */
export const containerRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/containers/json", (call) => list(gateway, engine, call)),
  route("GET", "/containers/:name/json", (call) =>
    Effect.zipWith(find(engine, call), ApiLevel, (container, level) =>
      json(renderContainer(engine, container, gateway.local().networks, level)),
    ),
  ),
  route("GET", "/containers/:name/logs", (call) =>
    Effect.flatMap(find(engine, call), (container) => containerLogs(engine, container, call)),
  ),
  route("POST", "/containers/:name/kill", (call) =>
    kill(engine, call.param("name"), call.query("signal") || "SIGKILL"),
  ),
  route("POST", "/containers/:name/stop", (call) => stop(engine, call.param("name"), stopQuery(call))),
  route("POST", "/containers/:name/start", (call) => start(gateway, engine, call)),
  route("POST", "/containers/:name/restart", (call) => restart(gateway, engine, call)),
  route("POST", "/containers/:name/wait", (call) => wait(engine, call)),
  route("POST", "/containers/:name/pause", (call) => pause(engine, call, "pause")),
  route("POST", "/containers/:name/unpause", (call) => pause(engine, call, "unpause")),
  route("POST", "/containers/:name/rename", (call) => rename(engine, call)),
  route("POST", "/containers/:name/update", (call) => update(gateway, engine, call)),
  route("POST", "/containers/:name/resize", (call) =>
    Effect.flatMap(find(engine, call), ({ Id }) => Effect.as(resize(engine, Id, call), nothing())),
  ),
  route("GET", "/containers/:name/changes", (call) =>
    Effect.map(find(engine, call), (container) => json(changesOf(engine, container))),
  ),
  route("DELETE", "/containers/:name", (call) =>
    call.flag("link") ? removeLink(engine, call.param("name")) : remove(engine, call),
  ),
  route("DELETE", "/containers/:name/:alias", (call) =>
    removeLink(engine, `${call.param("name")}/${call.param("alias")}`),
  ),
  route("POST", "/containers/create", (call) => create(gateway, engine, call)),
]

const find = (engine: LocalEngine, call: Call) => findContainer(engine, call.param("name"))

const list = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const error = containerFilterError(filters, engine.containers())
  if (error) return yield* Effect.fail(error)
  const limit = yield* fromAnswer(limitOf(call))
  const all = call.flag("all") || limit > 0 || "status" in filters || "exited" in filters
  const newestFirst = [...engine.containers()].reverse()
  const names = newestFirst.map(({ Name, Request }) => ({ name: Name, given: Request.labels[containerNameLabel] }))
  const wanted = { ...filters, ...(filters.name && { name: withTaskNames(filters.name, names) }) }
  const found = newestFirst
    .filter(({ State }) => all || isUp(State) || State.Status === "restarting")
    .filter((container) => containerMatches(container, wanted, engine.containers()))
  const { now, networks } = gateway.local()
  const around = { now, networks, level: yield* ApiLevel, size: call.flag("size") }
  const shown = limit > 0 ? found.slice(0, limit) : found
  return json(shown.map((container) => renderListed(engine, container, around)))
})

const nameError = (name: string): string | undefined =>
  /^\/?[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(name)
    ? undefined
    : `Invalid container name (${name}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed`

const create = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const body = yield* engineBody(call)
  const containerId = randomBytes(32).toString("hex")
  const isTaken = (name: string) => engine.containers().some(({ Name }) => Name === name)
  const name = call.query("name")?.replace(/^\//, "") || containerName(containerId, isTaken)
  const wrongName = nameError(name)
  if (wrongName) return yield* Effect.fail(apiError(400, wrongName))
  if (body.MacAddress && atLeast(yield* ApiLevel, "1.52"))
    return yield* Effect.fail(
      apiError(400, "container-wide MAC address no longer supported; use endpoint-specific MAC address instead"),
    )
  yield* checkMountedVolumes(gateway, body, (volume) =>
    Effect.succeed(engine.volumes().some(({ Name }) => Name === volume)),
  )
  const host = objectAt(body, "HostConfig")
  const named = (container: string) => networkOwner(`container:${container}`, engine.containers())
  const refused = hostConfigError(host, { cpus: gateway.local().cpus, find: named }, body)
  if (refused) return yield* Effect.fail(apiError(400, refused))
  for (const [given, endpoint] of Object.entries(objectAt(body, "NetworkingConfig", "EndpointsConfig"))) {
    const name = given.replace(/^default$/, "bridge")
    const network = gateway.local().networks.find(({ Name, Id }) => Name === name || Id === name)
    // An overlay network belongs to the swarm, and is not checked here.
    const wrong = network || name.startsWith("container:") ? endpointError(objectAt(endpoint), network) : undefined
    if (wrong) return yield* Effect.fail(apiError(400, `invalid config for network ${name}: ${wrong}`))
  }
  const platform = call.query("platform")
  if (!isOwnPlatform(platform)) {
    const text = `image with reference ${body.Image} was found but does not provide the specified platform (${platform})`
    return yield* Effect.fail(apiError(404, text))
  }
  const read = readCreateBody(name, body, engine.imagePorts(String(body.Image ?? "")))
  const { settings } = read
  const asked = withVolumesFrom(
    withLinks(read.container, host.Links, named),
    listAt(host, "VolumesFrom").map(String),
    named,
  )
  const wrongMode = modeError(body)
  if (wrongMode) return yield* Effect.fail(apiError(500, wrongMode))
  const error = engine.createError(asked)
  if (error) return yield* Effect.fail(apiError(statusOfCreateError(error), error))
  if (lacksCommand(body)) return yield* Effect.fail(apiError(400, "no command specified"))
  const isAnonymous = call.header(anonymousHeader) !== undefined
  // Sockets are allowed, because only their name is used: what is behind them is simulated.
  if (isAnonymous && mountsOf(asked).some(({ Type, Source }) => Type === "bind" && !Source?.endsWith(".sock"))) {
    const text = "folders of this machine are mounted only for the user who runs the cluster"
    return yield* Effect.fail(apiError(403, text))
  }
  const { files, missing, incomplete } = hostFoldersOf(isAnonymous ? [] : mountsOf(asked))
  if (gateway.hostFolders && Object.values(files).some((archive) => archive !== ""))
    gateway.hostFolders.areMounted = true
  if (missing !== undefined) {
    const text = `invalid mount config for type "bind": bind source path does not exist: ${missing}`
    return yield* Effect.fail(apiError(400, text))
  }
  const mode = String(settings.HostConfig.NetworkMode)
  const owner = networkOwner(mode, engine.containers())
  if (mode.startsWith("container:") && owner === undefined) {
    const text = `joining network namespace of container: No such container: ${mode.slice("container:".length)}`
    return yield* Effect.fail(apiError(409, text))
  }
  const labels = { ...engine.image(String(body.Image))?.Settings.Labels, ...asked.labels }
  const whole = { ...asked, labels, ...(owner && { hostname: hostnameOf(owner) }) }
  yield* engine.request({ op: "create", containerId, container: whole, settings, files })
  const warnings = [...copyWarnings(mountsOf(asked)), ...(yield* completeMounts(engine, incomplete))]
  if (!isAnonymous) yield* providePackages(engine, containerId)
  warnings.push(...(yield* closedPortWarnings(gateway, asked)))
  return json({ Id: containerId, Warnings: [...hostConfigWarnings(host), ...warnings] }, 201)
})

/**
 * Warnings for published ports that cannot be opened on this machine. The container still starts, because its simulated
 * host has the port free.
 */
const closedPortWarnings = Effect.fnUntraced(function* ({ tryPort }: Gateway, { ports = [] }: ContainerRequest) {
  const warnings = new Set<string>()
  for (const { PublishedPort, Protocol } of ports) {
    if (!tryPort || !PublishedPort || Protocol === "udp") continue
    const error = yield* tryPort(PublishedPort)
    if (error === undefined) continue
    if (error.includes("EACCES")) {
      warnings.add(`port ${PublishedPort} needs root on this machine, so 'drydock sim' opens another one, and names it`)
      continue
    }
    const { state, advice } = explainClosedPort(error)
    warnings.add(`port ${PublishedPort} ${state} on this machine: ${advice}`)
  }
  return warnings
})

const mountsOf = ({ spec }: ContainerRequest) => spec.ContainerSpec?.Mounts ?? []

/** The error for an invalid mode in `-v source:target:mode`. */
function modeError(body: unknown): string | undefined {
  const modes = listAt(objectAt(body, "HostConfig"), "Binds").map((bind) => String(bind).split(":")[2] ?? "")
  const known = /^(|ro|rw|z|Z|nocopy|consistent|cached|delegated|r?(private|shared|slave))$/
  const wrong = modes.find((mode) => !mode.split(",").every((word) => known.test(word)))
  return wrong === undefined ? undefined : `invalid mode: ${wrong}`
}

const startAsReplica = (gateway: Gateway, engine: LocalEngine, { Id }: SimulatedContainer, stop?: StopQuery) =>
  startReplica(gateway, replicaHost(gateway, engine), { containerId: Id, stop }, () => engine.dropListener(Id))

const stopQuery = (call: Call): StopQuery => ({ t: call.query("t"), signal: call.query("signal") })

const restart = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  if (yield* startAsReplica(gateway, engine, yield* find(engine, call), stopQuery(call))) return nothing(204)
  yield* stop(engine, call.param("name"), stopQuery(call))
  const container = yield* find(engine, call)
  return yield* begin(engine, container)
})

const pause = Effect.fnUntraced(function* (engine: LocalEngine, call: Call, op: "pause" | "unpause") {
  const { Id, State } = yield* find(engine, call)
  if (!isUp(State))
    return yield* Effect.fail(apiError(409, `${op === "pause" ? "container" : "Container"} ${Id} is not running`))
  const isPaused = State.Status === "paused"
  if (isPaused === (op === "pause")) {
    const text = `Container ${Id} is ${isPaused ? "already" : "not"} paused`
    return yield* Effect.fail(apiError(isPaused ? 409 : 500, text))
  }
  yield* engine.request({ op, containerId: Id })
  return nothing(204)
})

const rename = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const { Id, Name } = yield* find(engine, call)
  const name = (call.query("name") ?? "").replace(/^\//, "")
  if (name === "") return yield* Effect.fail(apiError(400, "Neither old nor new names may be empty"))
  const wrong = nameError(`/${name}`)
  if (wrong) return yield* Effect.fail(apiError(400, `Error when allocating new name: ${wrong}`))
  if (name === Name)
    return yield* Effect.fail(apiError(400, "Renaming a container with the same name as its current name"))
  const holder = engine.containers().find((one) => one.Name === name)
  if (holder) {
    const text = `Conflict. The container name "/${name}" is already in use by container "${holder.Id}". You have to remove (or rename) that container to be able to reuse that name.`
    return yield* Effect.fail(apiError(409, `Error when allocating new name: ${text}`))
  }
  yield* engine.request({ op: "rename", containerId: Id, name })
  return nothing(204)
})

const update = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { Id, Request, Settings = { Config: {}, HostConfig: {} } } = yield* find(engine, call)
  const given = Object.entries(yield* engineBody(call)).filter(
    ([, value]) => value !== 0 && value !== "" && value !== null,
  )
  const changed = Object.fromEntries(given)
  const { Memory = 0, NanoCpus = 0, RestartPolicy } = changed
  const HostConfig = { ...Settings.HostConfig, ...changed }
  const swap = Number(Settings.HostConfig.MemorySwap) || 2 * Number(Settings.HostConfig.Memory ?? 0)
  const cannot = `Cannot update container ${Id}: `
  const { cpus } = gateway.local()
  const refused = cpusError(Number(NanoCpus), cpus) ?? hostConfigError(changed, { cpus, find: () => undefined })
  if (refused) return yield* Effect.fail(apiError(400, refused))
  if (!changed.MemorySwap && Number(Memory) > swap) {
    const text =
      "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time"
    return yield* Effect.fail(apiError(400, `${cannot}${text}`))
  }
  const { Name } = objectAt(RestartPolicy)
  const container = {
    ...Request,
    spec: { ...Request.spec, Resources: { ...Request.spec.Resources, Limits: limitsOf(HostConfig) } },
  }
  const settings = { ...Settings, HostConfig, ...(Name ? { RestartPolicy: objectAt(RestartPolicy) } : {}) }
  yield* engine.request({ op: "update", containerId: Id, container, settings })
  return json({ Warnings: null })
})

/** What `docker diff` shows: 0 for changed, 1 for added, 2 for deleted. */
function changesOf(engine: LocalEngine, container: SimulatedContainer): ReadonlyArray<object> | null {
  const before = engine.imageFiles(container.ImageID)
  const hadPath = (path: string): boolean =>
    partsOf(path).reduce<Entry | undefined>(
      (at, part) => (at?.type === "folder" ? at.entries.get(part) : undefined),
      before,
    ) !== undefined
  const changes = [...engine.changes(container)].map(([Path, change]) => ({
    Path,
    Kind: change === undefined ? 2 : hadPath(Path) ? 0 : 1,
  }))
  return changes.length > 0 ? changes : null
}

const start = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const container = yield* find(engine, call)
  if (container.State.Status === "paused")
    return yield* Effect.fail(apiError(409, "cannot start a paused container, try unpause instead"))
  if (yield* startAsReplica(gateway, engine, container)) return nothing(204)
  return isRunning(container) ? nothing(304) : yield* begin(engine, container)
})

/** POST /containers/{id}/wait. The headers are sent at once, and the body when the container has exited or is gone. */
const wait = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const { Id } = yield* find(engine, call)
  const condition = call.query("condition")
  const exitCode =
    condition === "next-exit"
      ? engine.nextExit(Id)
      : condition === "removed"
        ? engine.removed(Id)
        : Effect.flatMap(engine.ended(Id), (ended) =>
            ended ? Effect.succeed(ended.State.ExitCode) : engine.removed(Id),
          )
  const answer = Effect.map(exitCode, (StatusCode) => Buffer.from(`${JSON.stringify({ StatusCode })}\n`))
  return streamed(Stream.fromEffect(answer), "application/json")
})

const remove = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const container = yield* find(engine, call)
  if (isActive(container)) {
    if (!call.flag("force")) {
      const state =
        container.State.Status === "paused"
          ? "paused and must be unpaused first"
          : `${isRunning(container) ? "running" : "restarting"}: stop the container before removing or force remove`
      const text = `cannot remove container "${call.param("name")}": container is ${state}`
      return yield* Effect.fail(apiError(409, text))
    }
    yield* engine.request({ op: "kill", containerId: container.Id, signal: "SIGKILL" })
    yield* engine.ended(container.Id)
  }
  yield* engine.request({ op: "remove", containerId: container.Id, volumes: call.flag("v") })
  return nothing(204)
})

function statusOfCreateError(error: string): 400 | 404 | 409 {
  if (error.startsWith("No such image")) return 404
  return error.startsWith("Conflict") ? 409 : 400
}
