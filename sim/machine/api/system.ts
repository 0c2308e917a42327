import * as Effect from "effect/Effect"
import { atLeast } from "../../../core/api-version.ts"
import { apiError } from "../../../core/errors.ts"
import { encodeAuth } from "../../../core/registry-auth.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { ApiLevel } from "../../../nodes/api/protocol-version.ts"
import { json } from "../../../nodes/api/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/route.ts"
import { engineBody } from "./body.ts"
import { cacheRecords } from "./build-cache.ts"
import { renderListed } from "./container-list.ts"
import { layersSize, listedImage, sharedSizes } from "./image-render.ts"
import type { LocalEngine } from "./local-engine.ts"

/** What else the docker command line asks an engine. */
export const systemRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/system/df", () => Effect.map(ApiLevel, (level) => json(diskUsage(gateway, engine, level)))),
  route("POST", "/auth", (call) => login(engine, call)),
  route("GET", "/plugins", () => Effect.succeed(json([]))),
  route("GET", "/plugins/:name/json", (call) => Effect.fail(apiError(404, `plugin "${call.param("name")}" not found`))),
]

/** Registries outside the simulation take whoever has a name and a password. */
const login = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const body = yield* engineBody(call)
  const { username, password, identitytoken, serveraddress } = body
  const refused = engine.loginError(String(serveraddress), encodeAuth(body))
  if (refused) return yield* Effect.fail(apiError(401, refused))
  if (identitytoken || (username && password)) return json({ IdentityToken: "", Status: "Login Succeeded" })
  return yield* Effect.fail(apiError(401, "unauthorized: incorrect username or password"))
})

/** GET /system/df */
function diskUsage(gateway: Gateway, engine: LocalEngine, level: string): object {
  const { now, networks } = gateway.local()
  const images = engine.images()
  const shared = sharedSizes(images)
  const containers = engine.containers()
  const usersOf = (id: string) => containers.filter(({ ImageID }) => ImageID === id).length
  return {
    LayersSize: layersSize(images),
    Images: images
      .filter(({ Id, References }) => References.length > 0 || images.every(({ Parent }) => Parent !== Id))
      .map((image) => ({ ...listedImage(image, level, shared), Containers: usersOf(image.Id) })),
    Containers: containers.map((container) => renderListed(engine, container, { now, networks, size: true })),
    Volumes: engine.volumes().map((volume) => ({
      ...volume,
      UsageData: { RefCount: containers.filter(({ Volumes }) => Volumes.includes(volume.Name)).length, Size: 0 },
    })),
    BuildCache: cacheRecords(engine),
    ...(!atLeast(level, "1.42") && { BuilderSize: cacheRecords(engine).reduce((sum, { Size }) => sum + Size, 0) }),
  }
}
