import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { atLeast } from "../../../core/api-version.ts"
import { apiError } from "../../../core/errors.ts"
import { familiarName, fullName, repositoryOf } from "../../../core/image-name.ts"
import { fromRfc3339, type Instant } from "../../../core/instant.ts"
import { readableAuth } from "../../../core/registry-auth.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { choiceOf, wordOf } from "../../../nodes/api/docker/prune.ts"
import { ApiLevel } from "../../../nodes/api/http/protocol-version.ts"
import { json, nothing, pageNotFound, progress } from "../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../../../nodes/api/http/route.ts"
import { valuesOf } from "../../../nodes/manager/controlapi/filters.ts"
import type { SimulatedImage } from "../engine/images/image.ts"
import { findImage } from "./find.ts"
import { historyOf, listedImage, renderImage, sharedSizes } from "./image-render.ts"
import { askImages, newReference } from "./image-request.ts"
import type { LocalEngine } from "./local-engine.ts"

/** /images of a simulated host. Names of images have slashes in them, so routes take the rest of the path. */
export const imageRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/images/json", (call) => list(gateway, engine, call)),
  route("GET", "/images/*", (call) => look(engine, call)),
  route("POST", "/images/*", (call) => (call.param("*").endsWith("/push") ? push(engine, call) : tag(engine, call))),
  route("DELETE", "/images/*", (call) => remove(engine, call)),
]

const accepted = ["dangling", "label", "label!", "before", "since", "reference", "until"]

/** GET /images/json, newest first. The intermediate images of builds are listed only with `all`. */
const list = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const filters = yield* fromAnswer(call.filters())
  const chosen = yield* fromAnswer(choiceOf(filters, accepted, gateway.local().now))
  const dangling = yield* fromAnswer(wordOf(filters, "dangling", false))
  const level = yield* ApiLevel
  const wanted = valuesOf(filters, "reference")
  const made = ({ Created }: SimulatedImage): Instant => fromRfc3339(Created)
  const ages = (key: string) =>
    Effect.forEach(valuesOf(filters, key), (name) => Effect.map(findImage(engine, name), made))
  const [before, since] = [yield* ages("before"), yield* ages("since")]
  const all = engine.images()
  const parents = new Set(all.map(({ Parent }) => Parent))
  const images = all
    .filter(({ Id, References }) => References.length > 0 || call.flag("all") || !parents.has(Id))
    .filter(({ References }) => !("dangling" in filters) || dangling === (References.length === 0))
    .filter(({ Created, Settings }) => chosen({ Created, ...(Settings.Labels && { Labels: Settings.Labels }) }))
    .map((image) => {
      const wantedOf = (names: ReadonlyArray<string>) => names.filter((one) => isWanted(one, wanted))
      return { ...image, References: wantedOf(image.References), Digests: wantedOf(image.Digests) }
    })
    .filter(({ References }) => wanted.length === 0 || References.length > 0)
    .filter((image) => before.every((at) => made(image) < at) && since.every((at) => made(image) > at))
  const shared = call.flag("shared-size") ? sharedSizes(all) : undefined
  return json(images.toSorted((a, b) => made(b) - made(a)).map((image) => listedImage(image, level, shared)))
})

const isWanted = (reference: string, patterns: ReadonlyArray<string>): boolean =>
  patterns.length === 0 || patterns.some((pattern) => matches(reference, pattern))

/** Whether a reference matches a pattern. Without a tag any tag matches, and `*` stands for anything but a slash. */
function matches(reference: string, pattern: string): boolean {
  const expression = pattern
    .replace(/[.+^${}()|[\]\\]/g, "\\$&")
    .replaceAll("*", "[^/]*")
    .replaceAll("?", "[^/]")
  const wanted = new RegExp(`^${expression}$`)
  return wanted.test(reference) || wanted.test(repositoryOf(reference))
}

const look = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  if (call.param("*").endsWith("/attestations") && atLeast(yield* ApiLevel, "1.55"))
    return yield* Effect.fail(apiError(501, "the legacy image store does not support attestations"))
  const [, name = "", what] = /^(.+)\/(json|history)$/.exec(call.param("*")) ?? []
  if (what === undefined) return pageNotFound
  const image = yield* findImage(engine, name)
  return json(what === "json" ? renderImage(image, yield* ApiLevel) : historyOf(image, engine.images()))
})

/** POST /images/{name}/tag */
const tag = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const [, name = "", what] = /^(.+)\/(tag)$/.exec(call.param("*")) ?? []
  if (what === undefined) return pageNotFound
  const image = yield* findImage(engine, name)
  const reference = yield* newReference(call.query("repo") ?? "", call.query("tag"))
  yield* engine.request({ op: "tag-image", id: image.Id, reference })
  return nothing(201)
})

/** POST /images/{name}/push. Errors are reported in the stream. */
const push = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const name = call.param("*").replace(/\/push$/, "")
  const tag = call.query("tag")
  const reference = familiarName(tag ? `${name}:${tag}` : name)
  const begin = { status: `The push refers to repository [${fullName(repositoryOf(reference))}]` }
  const failed = (message: string) => progress([begin, { errorDetail: { message }, error: message }])
  const image = engine.image(reference)
  if (image === undefined) return failed(`An image does not exist locally with the tag: ${fullName(name)}`)
  const auth = readableAuth(call.header("x-registry-auth"))
  const pushed = yield* Effect.result(
    askImages(engine, { op: "push-image", id: image.Id, reference, ...(auth && { auth }) }),
  )
  if (Result.isFailure(pushed)) return failed(pushed.failure.message)
  const { id: Digest = "", size: Size = 0 } = pushed.success
  const Tag = reference.replace(/^.*:/, "")
  const layers = image.Layers.toReversed().map(({ DiffID }) => DiffID.slice(7, 19))
  return progress([
    begin,
    ...layers.map((id) => ({ status: "Preparing", progressDetail: {}, id })),
    ...layers.map((id) => ({ status: "Pushed", progressDetail: {}, id })),
    { status: `${Tag}: digest: ${Digest} size: ${Size}` },
    { progressDetail: {}, aux: { Tag, Digest, Size } },
  ])
})

/**
 * `docker rmi`: removes one of an image's names. The image goes with its last name. Without `force`, that is refused
 * while a container uses the image.
 */
const remove = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const name = call.param("*")
  const { Id, References } = yield* findImage(engine, name)
  const short = Id.slice(7, 19)
  const reference = References.find((one) => one === familiarName(name))
  const force = call.flag("force")
  const repositories = new Set(References.map(repositoryOf))
  if (reference === undefined && repositories.size > 1 && !force) {
    const text = `conflict: unable to delete ${short} (must be forced) - image is referenced in multiple repositories`
    return yield* Effect.fail(apiError(409, text))
  }
  if (reference === undefined || References.length === 1) {
    const users = engine.containers().filter(({ ImageID }) => ImageID === Id)
    const user = users.find(({ State }) => State.Status === "running") ?? users[0]
    const runs = user?.State.Status === "running"
    if (user && (runs ? reference === undefined || !force : !force)) {
      const container = `${runs ? "running container" : "container"} ${user.Id.slice(0, 12)}`
      const text =
        reference === undefined
          ? `conflict: unable to delete ${short} (${runs ? "cannot be forced" : "must be forced"}) - image is being used by ${runs ? "" : "stopped "}${container}`
          : `conflict: unable to remove repository reference "${name}" (must force) - container ${user.Id.slice(0, 12)} is using its referenced image ${short}`
      return yield* Effect.fail(apiError(409, text))
    }
    const children = engine.images().some(({ Parent }) => Parent === Id)
    if (reference === undefined && children) {
      const text = `conflict: unable to delete ${short} (cannot be forced) - image has dependent child images`
      return yield* Effect.fail(apiError(409, text))
    }
  }
  const { removed = [] } = yield* askImages(engine, { op: "remove-image", id: Id, ...(reference && { reference }) })
  return json(removed)
})
