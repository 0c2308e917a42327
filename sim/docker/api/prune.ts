import * as Effect from "effect/Effect"
import { predefinedNetworks } from "../../../core/model/network.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { choiceOf, pruneSwarmNetworks, volumeChoiceOf, wordOf } from "../../../nodes/api/docker/prune.ts"
import { planPrune } from "../../../nodes/api/guards/volume-guards.ts"
import { json } from "../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../../../nodes/api/http/route.ts"
import { isUp } from "../engine/containers/container.ts"
import { sizeOf } from "../files/layer-archive.ts"
import { pruneBuildCache } from "./build-cache.ts"
import { layersSize } from "./image-render.ts"
import { askImages } from "./image-request.ts"
import type { LocalEngine } from "./local-engine.ts"

/** The prune routes (moby daemon/prune.go, daemon/images/image_prune.go, volume/service). */
export const pruneRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/containers/prune", (call) => pruneContainers(gateway, engine, call)),
  route("POST", "/images/prune", (call) => pruneImages(gateway, engine, call)),
  route("POST", "/volumes/prune", (call) => pruneVolumes(gateway, engine, call)),
  route("POST", "/networks/prune", (call) => pruneNetworks(gateway, engine, call)),
  route("POST", "/build/prune", (call) => pruneBuilds(engine, call)),
]

const pruneBuilds = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const removed = yield* pruneBuildCache(engine, call.flag("all"))
  const SpaceReclaimed = removed.reduce((sum, { Shared, Size }) => sum + (Shared ? 0 : Size), 0)
  return json({ CachesDeleted: orNull(removed.map(({ ID }) => ID)), SpaceReclaimed })
})

const labels = ["label", "label!"]

/** Removes every container that is not running, including those of finished tasks, if it matches the filters. */
const pruneContainers = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const chosen = yield* fromAnswer(choiceOf(filters, [...labels, "until"], gateway.local().now))
  const removed = engine
    .containers()
    .filter(({ State }) => !isUp(State))
    .filter(({ Created, Request }) => chosen({ Created, Labels: Request.labels }))
  const SpaceReclaimed = removed.reduce((sum, one) => sum + sizeOf(engine.changes(one)), 0)
  for (const { Id } of removed) yield* engine.request({ op: "remove", containerId: Id })
  return json({ ContainersDeleted: orNull(removed.map(({ Id }) => Id)), SpaceReclaimed })
})

/** Removes images without a name, or with `dangling=false`, all that no container uses. */
const pruneImages = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const chosen = yield* fromAnswer(choiceOf(filters, [...labels, "until", "dangling"], gateway.local().now))
  const dangling = yield* fromAnswer(wordOf(filters, "dangling", true))
  const used = new Set(engine.containers().map(({ ImageID }) => ImageID))
  const before = layersSize(engine.images())
  const removed: Array<object> = []
  for (const { Id, Created, Settings } of engine.images()) {
    const image = engine.image(Id)
    const isParent = engine.images().some((one) => one.Parent === Id)
    if (image === undefined || used.has(Id) || isParent || (dangling && image.References.length > 0)) continue
    if (!chosen({ Created, Labels: Settings.Labels ?? null })) continue
    removed.push(...((yield* askImages(engine, { op: "remove-image", id: Id })).removed ?? []))
  }
  return json({ ImagesDeleted: orNull(removed), SpaceReclaimed: before - layersSize(engine.images()) })
})

/** Removes unused anonymous volumes, and with the filter `all` named ones too. The cluster's data is spared. */
const pruneVolumes = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { chosen, all } = yield* volumeChoiceOf(call, gateway.local().now)
  const used = new Set(engine.containers().flatMap(({ Volumes }) => Volumes))
  const unused = engine
    .volumes()
    .filter(({ Name, Driver, Options }) => !used.has(Name) && Driver === "local" && Object.keys(Options).length === 0)
    .filter(({ Name, Labels }) => (all || isAnonymous(Name)) && chosen({ Labels }))
    .map(({ Name }) => ({ name: Name, mark: engine.volumeMark(Name) }))

  const { remove, warnings } = planPrune(gateway.local(), unused, all)
  for (const name of remove) yield* engine.request({ op: "remove-volume", name })
  return json({ VolumesDeleted: remove, SpaceReclaimed: 0, ...(warnings.length > 0 && { Warnings: warnings }) })
})

/** Whether a volume has the random name that an engine gives to anonymous ones. */
const isAnonymous = (name: string): boolean => /^[0-9a-f]{64}$/.test(name)

/**
 * On a manager, removes the swarm's networks that no service or task uses, except ingress. Then removes the engine's
 * own unused ones. The request's filters apply to both.
 */
const pruneNetworks = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const { now, networks } = gateway.local()
  const chosen = yield* fromAnswer(choiceOf(filters, [...labels, "until"], now))
  const removed = yield* pruneSwarmNetworks(gateway, chosen)
  const joined = new Set(engine.containers().flatMap(({ Request }) => (Request.networks ?? []).map(({ id }) => id)))
  for (const network of networks) {
    if (kept.includes(network.Name) || joined.has(network.Id) || !chosen(network)) continue
    yield* engine.request({ op: "remove-network", id: network.Id })
    removed.push(network.Name)
  }
  return json({ NetworksDeleted: orNull(removed) })
})

/**
 * The networks that are never pruned: those that every engine has, and docker_gwbridge, which the swarm keeps in use.
 */
const kept = [...predefinedNetworks, "docker_gwbridge"]

const orNull = <A>(list: ReadonlyArray<A>): ReadonlyArray<A> | null => (list.length > 0 ? list : null)
