import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { anonymousLabel } from "../../../../core/model/data/kept-volumes.ts"
import type { Gateway } from "../../../api/backend.ts"
import { volumeChoiceOf } from "../../../api/docker/prune.ts"
import { checkMountedVolumes, planPrune } from "../../../api/guards/volume-guards.ts"
import { listAt, objectAt } from "../../../api/http/json.ts"
import { splitVersion } from "../../../api/http/protocol-version.ts"
import { json, nothing } from "../../../api/http/reply.ts"
import { type Route, route } from "../../../api/http/route.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { decodeVolumeList, plainFolder } from "../../copier/engine-volumes.ts"
import { readMark } from "../../copier/marks.ts"
import { callEngine } from "../../engine/engine-client.ts"
import type { Change } from "../proxy/forward-json.ts"

const pathOf = (url: string): string | undefined => splitVersion(url).url.split("?", 1)[0]

export const prunesVolumes = (method: string, url: string): boolean =>
  method === "POST" && pathOf(url) === "/volumes/prune"

export const removesVolume = (method: string, url: string): boolean =>
  method === "DELETE" && /^\/volumes\/[\w.-]+$/.test(pathOf(url) ?? "")

export const createsContainer = (method: string, url: string): boolean =>
  method === "POST" && pathOf(url) === "/containers/create"

const unchanged: Change = (asked) => Effect.succeed({ ...asked, release: () => {} })

/** Refuses a container whose volume is on another node, and passes other requests to `next`. */
export const refuseDistantVolumes =
  (engine: UnixAddress, gateway: Gateway, next: Change = unchanged): Change =>
  (asked) => {
    // Only a 404 counts as a missing volume. After other errors, the engine's own response to the request says more.
    const hasVolume = (name: string) =>
      Effect.match(callEngine(engine, { path: `/volumes/${name}` }), {
        onSuccess: () => true,
        onFailure: ({ status }) => status !== 404,
      })
    return Effect.flatMap(checkMountedVolumes(gateway, asked.body, hasVolume), () => next(asked))
  }

/**
 * DELETE /volumes/NAME. The agent sees every removal as an event of the engine, and has to know beforehand that this one
 * is the user's wish.
 */
export const volumeRemovalRoute = (engine: UnixAddress, gateway: Gateway): Route =>
  route("DELETE", "/volumes/:name", (call) =>
    Effect.gen(function* () {
      const name = call.param("name")
      const path = `/volumes/${encodeURIComponent(name)}`
      const { expectRemoval } = gateway.local()
      // With `force`, the removal of an absent volume succeeds without an event.
      expectRemoval?.(name, Result.isSuccess(yield* Effect.result(callEngine(engine, { path }))))
      const removal = callEngine(engine, { method: "DELETE", path, query: { force: String(call.flag("force")) } })
      yield* Effect.tapError(removal, () => Effect.sync(() => expectRemoval?.(name, false)))
      return nothing(204)
    }),
  )

/**
 * POST /volumes/prune, which spares the cluster's data. The warnings also go to `warn`, because the docker CLI does not
 * print them.
 */
export const volumePruneRoute = (engine: UnixAddress, gateway: Gateway, warn?: (message: string) => void): Route =>
  route("POST", "/volumes/prune", (call) =>
    Effect.gen(function* () {
      const { chosen, all } = yield* volumeChoiceOf(call, gateway.local().now)
      const listed = yield* callEngine(engine, { path: "/volumes", query: { filters: { dangling: ["true"] } } })
      const unused = (decodeVolumeList(listed).Volumes ?? [])
        .filter((volume) => plainFolder(volume) !== undefined && chosen(volume))
        .filter(({ Labels }) => all || Labels?.[anonymousLabel] !== undefined)
        .map(({ Name, Mountpoint }) => ({ name: Name, mark: readMark(Mountpoint) }))

      // The engine's own prune cannot leave out a name, and would also take what has become unused since the list.
      const { remove, warnings } = planPrune(gateway.local(), unused, all)
      for (const warning of warnings) warn?.(warning)
      return json({ ...(yield* removeVolumes(engine, remove)), ...(warnings.length > 0 && { Warnings: warnings }) })
    }),
  )

const removeVolumes = Effect.fnUntraced(function* (engine: UnixAddress, names: ReadonlyArray<string>) {
  const usage = names.length > 0 ? yield* callEngine(engine, { path: "/system/df", query: { type: "volume" } }) : {}
  // API 1.52 has moved the list of volumes from `Volumes` to `VolumeUsage.Items`.
  const measured = [...listAt(objectAt(usage), "Volumes"), ...listAt(objectAt(usage, "VolumeUsage"), "Items")]
  const sizes = new Map(measured.map((volume) => [objectAt(volume).Name, Number(objectAt(volume, "UsageData").Size)]))

  const VolumesDeleted: Array<string> = []
  for (const name of names) {
    const removal = yield* Effect.result(
      callEngine(engine, { method: "DELETE", path: `/volumes/${encodeURIComponent(name)}` }),
    )
    if (Result.isSuccess(removal)) VolumesDeleted.push(name)
    // The volume may have been removed or mounted since it was listed.
    else if (![404, 409].includes(removal.failure.status)) return yield* Effect.fail(removal.failure)
  }
  const SpaceReclaimed = VolumesDeleted.reduce((sum, name) => sum + Math.max(0, sizes.get(name) || 0), 0)
  return { VolumesDeleted, SpaceReclaimed }
})
