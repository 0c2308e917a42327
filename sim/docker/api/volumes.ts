import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { always, struct, text, texts } from "../../../core/go/json/types.ts"
import { newHexId } from "../../../core/id.ts"
import { toRfc3339 } from "../../../core/instant.ts"
import { anonymousLabel, isRandomName } from "../../../core/model/data/kept-volumes.ts"
import { Random } from "../../../core/random.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { json, nothing } from "../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../../../nodes/api/http/route.ts"
import { hasLabels, isOneOf, unknownFilter, valuesOf } from "../../../nodes/manager/controlapi/filters.ts"
import type { Filters } from "../../../nodes/manager/controlapi/request.ts"
import { pluginNamed } from "../engine/plugin.ts"
import { type LocalVolume, volumeNameError } from "../engine/volumes/mounts.ts"
import type { LocalEngine } from "./local-engine.ts"

/** /volumes of a simulated host. */
export const volumeRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/volumes", (call) => list(engine, call)),
  route("GET", "/volumes/:name", (call) =>
    Effect.map(find(engine, call.param("name")), (volume) => json(render(volume))),
  ),
  route("POST", "/volumes/create", (call) => create(gateway, engine, call)),
  route("DELETE", "/volumes/:name", (call) => removeVolume(engine, call.param("name"), call.flag("force"))),
]

const render = ({ Name, Driver, Mountpoint, CreatedAt, Labels, Options, Scope }: LocalVolume): object => ({
  CreatedAt,
  Driver,
  Labels: Object.keys(Labels).length > 0 ? Labels : null,
  ...(isRandomName(Name) && { Labels: { ...Labels, [anonymousLabel]: "" } }),
  Mountpoint,
  Name,
  Options: Object.keys(Options).length > 0 ? Options : null,
  Scope,
})

const list = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const error = unknownFilter(filters, ["dangling", "name", "driver", "label"])
  if (error) return yield* Effect.fail(error)
  const used = usedNames(engine)
  const found = engine.volumes().filter((volume) => matches(volume, filters, used))
  return json({ Volumes: found.map(render), Warnings: null })
})

const usedNames = (engine: LocalEngine): ReadonlySet<string> =>
  new Set(engine.containers().flatMap(({ Volumes }) => Volumes))

function matches(volume: LocalVolume, filters: Filters, used: ReadonlySet<string>): boolean {
  const names = valuesOf(filters, "name")
  return (
    (names.length === 0 || names.some((name) => volume.Name.includes(name))) &&
    isOneOf(volume.Driver, valuesOf(filters, "driver")) &&
    hasLabels(volume.Labels, valuesOf(filters, "label")) &&
    valuesOf(filters, "dangling").every((word) => ["1", "true"].includes(word) !== used.has(volume.Name))
  )
}

const find = (engine: LocalEngine, name: string) =>
  Effect.suspend(() => {
    const volume = engine.volumes().find(({ Name }) => Name === name)
    return volume ? Effect.succeed(volume) : Effect.fail(apiError(404, `get ${name}: no such volume`))
  })

const createOptions = struct("volume.CreateOptions", {
  Name: always(text),
  Driver: always(text),
  DriverOpts: always(texts),
  Labels: always(texts),
})

const create = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { value: body } = yield* call.read(createOptions)
  const { now } = gateway.local()
  const name = body.Name || newHexId(new Random(`volume ${now} ${engine.volumes().length}`))
  const misnamed = volumeNameError(name)
  if (misnamed !== undefined) return yield* Effect.fail(apiError(400, misnamed))
  const driver = body.Driver || "local"
  const plugin = pluginNamed(engine.plugins(), driver)
  if (driver !== "local" && !plugin?.Enabled) {
    const text = `create ${name}: error looking up volume plugin ${driver}: plugin ${plugin ? `${driver} found but disabled` : `"${driver}" not found`}`
    return yield* Effect.fail(apiError(404, text))
  }
  const unknown = Object.keys(body.DriverOpts).find((key) => !["device", "o", "size", "type"].includes(key))
  if (unknown !== undefined && !plugin)
    return yield* Effect.fail(apiError(400, `create ${name}: invalid option: ${JSON.stringify(unknown)}`))
  const volume: LocalVolume = engine.volumes().find(({ Name }) => Name === name) ?? {
    Name: name,
    Driver: plugin?.Name ?? driver,
    Mountpoint: `/var/lib/docker/volumes/${name}/_data`,
    CreatedAt: toRfc3339(now),
    Scope: "local",
    Labels: body.Labels,
    Options: body.DriverOpts,
  }
  yield* engine.request({ op: "create-volume", volume })
  return json(render(volume), 201)
})

export const removeVolume = Effect.fnUntraced(function* (engine: LocalEngine, name: string, force: boolean) {
  const there = engine.volumes().some((volume) => volume.Name === name)
  if (!there) return force ? nothing(204) : yield* Effect.fail(apiError(404, `get ${name}: no such volume`))
  const users = engine.containers().filter(({ Volumes }) => Volumes.includes(name))
  if (users.length > 0) {
    const ids = users.map(({ Id }) => Id).join(", ")
    return yield* Effect.fail(apiError(409, `remove ${name}: volume is in use - [${ids}]`))
  }
  yield* engine.request({ op: "remove-volume", name, isWished: true })
  return nothing(204)
})
