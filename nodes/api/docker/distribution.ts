import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { imageReferenceError } from "../../manager/controlapi/image-reference.ts"
import type { Gateway } from "../backend.ts"
import { json, pageNotFound } from "../http/reply.ts"
import { type Call, type Route, route } from "../http/route.ts"

/** GET /distribution/{image}/json. Images have slashes in their names, so the route takes the rest of the path. */
export const distributionRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/distribution/*", (call) => inspect(gateway, call)),
]

const inspect = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const rest = call.param("*")
  if (!rest.endsWith("/json")) return pageNotFound
  const image = rest.slice(0, -"/json".length)
  const error = imageReferenceError(image)
  if (error) return yield* Effect.fail(apiError(400, error))
  if (!gateway.digest) return yield* Effect.fail(apiError(500, noRegistry))
  const digest = yield* gateway.digest(image, call.header("X-Registry-Auth"))
  // An empty list of platforms lets the image run on every node.
  return json({ Descriptor: { mediaType: manifestType, digest, size: 0 }, Platforms: [] })
})

const manifestType = "application/vnd.docker.distribution.manifest.v2+json"

/** The error of an engine without internet access. The docker CLI only prints a warning for it. */
const noRegistry =
  'Get "https://registry-1.docker.io/v2/": dial tcp: lookup registry-1.docker.io: connect: network is unreachable'
