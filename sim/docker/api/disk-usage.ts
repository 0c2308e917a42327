import * as Effect from "effect/Effect"
import { atLeast } from "../../../core/api-version.ts"
import { apiError } from "../../../core/errors.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { withoutEmpty } from "../../../nodes/api/http/json.ts"
import { ApiLevel } from "../../../nodes/api/http/protocol-version.ts"
import { json } from "../../../nodes/api/http/reply.ts"
import type { Call } from "../../../nodes/api/http/route.ts"
import { isUp } from "../engine/containers/container.ts"
import { cacheRecords } from "./build-cache.ts"
import { renderListed } from "./container-list.ts"
import { layersSize, listedImage, sharedSizes } from "./image-render.ts"
import type { LocalEngine } from "./local-engine.ts"

/** The fields of the response for each `type` of the query: the list, and from API 1.52 on, the totals. */
const members = {
  image: ["Images", "ImageUsage"],
  container: ["Containers", "ContainerUsage"],
  volume: ["Volumes", "VolumeUsage"],
  "build-cache": ["BuildCache", "BuildCacheUsage"],
} as const
type Kind = keyof typeof members

const isKind = (word: string): word is Kind => Object.hasOwn(members, word)

interface Usage {
  readonly Items: ReadonlyArray<object>
  readonly ActiveCount: number
  readonly TotalSize?: number
  readonly Reclaimable?: number
}

/**
 * GET /system/df. As in Docker 29, the response has the lists in every API version, and from 1.52 on also the totals. A
 * client of 1.52 or later that sets `verbose` knows the totals, and gets only those.
 */
export const diskUsage = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const level = yield* ApiLevel
  const asked = atLeast(level, "1.42") ? call.queries("type") : []
  const unknown = asked.find((word) => !isKind(word))
  if (unknown !== undefined) return yield* Effect.fail(apiError(400, `unknown object type: ${unknown}`))
  const usages = usagesOf(gateway, engine, level)
  const hasSums = atLeast(level, "1.52")
  const body: Record<string, unknown> = {}
  for (const kind of (asked.length > 0 ? asked : Object.keys(members)).filter(isKind)) {
    const [list, sums] = members[kind]
    const usage = usages[kind]
    if (hasSums) body[sums] = withoutEmpty({ ...usage, TotalCount: usage.Items.length })
    if (hasSums && call.flag("verbose")) continue
    if (kind === "image") body.LayersSize = usage.TotalSize
    body[list] = usage.Items
  }
  return json({ ...body, ...(!atLeast(level, "1.42") && { BuilderSize: usages["build-cache"].TotalSize }) })
})

const sizeOf = (items: ReadonlyArray<{ readonly Size: number }>): number =>
  items.reduce((sum, { Size }) => sum + Size, 0)

function usagesOf(gateway: Gateway, engine: LocalEngine, level: string): Readonly<Record<Kind, Usage>> {
  const { now, networks } = gateway.local()
  const all = engine.images()
  const shared = sharedSizes(all)
  const containers = engine.containers()
  const usersOf = (id: string) => containers.filter(({ ImageID }) => ImageID === id).length
  const images = all.filter(({ Id, References }) => References.length > 0 || all.every(({ Parent }) => Parent !== Id))
  const unused = images.filter(({ Id }) => usersOf(Id) === 0)
  const volumes = engine.volumes().map((volume) => ({
    ...volume,
    UsageData: { RefCount: containers.filter(({ Volumes }) => Volumes.includes(volume.Name)).length, Size: 0 },
  }))
  const cache = cacheRecords(engine)
  return {
    image: {
      Items: images.map((image) => ({ ...listedImage(image, level, shared), Containers: usersOf(image.Id) })),
      ActiveCount: images.length - unused.length,
      TotalSize: layersSize(all),
      Reclaimable: sizeOf(unused.map(({ Id, Size }) => ({ Size: Size - (shared.get(Id) ?? 0) }))),
    },
    container: {
      Items: containers.map((container) => renderListed(engine, container, { now, networks, level, size: true })),
      ActiveCount: containers.filter(({ State }) => isUp(State) || State.Status === "restarting").length,
    },
    volume: { Items: volumes, ActiveCount: volumes.filter(({ UsageData }) => UsageData.RefCount > 0).length },
    "build-cache": {
      Items: cache,
      ActiveCount: 0,
      TotalSize: sizeOf(cache),
      Reclaimable: sizeOf(cache.filter(({ Shared }) => !Shared)),
    },
  }
}
