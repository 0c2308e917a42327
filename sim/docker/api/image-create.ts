import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { piecesOf } from "../../../core/files/pieces.ts"
import { familiarName, repositoryOf } from "../../../core/image-name.ts"
import { readableAuth } from "../../../core/registry-auth.ts"
import { json, progress } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import type { ImageSettings } from "../engine/images/image.ts"
import { parseInstructions } from "./build/dockerfile.ts"
import { changedSettings } from "./build/settings.ts"
import { checkArchive } from "./check-archive.ts"
import { findContainer } from "./find.ts"
import { askImages, changesOf, newReference, sendArchive } from "./image-request.ts"
import type { LocalEngine } from "./local-engine.ts"
import { isOwnPlatform } from "./platform.ts"
import { clientPullError } from "./registry.ts"
import { uploadOf } from "./upload.ts"

/** Images that are made without a Dockerfile: `docker pull`, `docker import`, `docker commit`. */
export const imageCreateRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/images/create", (call) => (call.query("fromSrc") ? importImage(engine, call) : pull(engine, call))),
  route("POST", "/commit", (call) => commit(engine, call)),
]

const noBuilder = "simulated engines have a BuildKit of their own and run no other: build with `--builder default`"

/** `docker pull`. */
const pull = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const from = call.query("fromImage") ?? ""
  const tag = call.query("tag") || "latest"
  const image = from.includes(":", from.lastIndexOf("/"))
    ? from
    : `${from}${tag.startsWith("sha256:") ? "@" : ":"}${tag}`
  const invalid = imageReferenceError(image)
  if (invalid) return yield* Effect.fail(apiError(400, invalid))
  // A builder of `docker buildx create` first pulls this image, so its user sees this error.
  if (repositoryOf(image) === "moby/buildkit") return yield* Effect.fail(apiError(501, noBuilder))
  const platform = call.query("platform")
  if (!isOwnPlatform(platform)) {
    const text = `no matching manifest for ${platform} in the manifest list entries: no match for platform in manifest: not found`
    return yield* Effect.fail(apiError(404, text))
  }
  const had = engine.image(image)
  const auth = readableAuth(call.header("x-registry-auth"))
  const refused = clientPullError(engine, image, auth)
  if (refused !== undefined) return yield* Effect.fail(apiError(404, refused))
  yield* engine.request({ op: "pull", image, ...(auth && { auth }) })
  const name = familiarName(image)
  const found = engine.image(image)
  const layers = had ? [] : (found?.Layers ?? [])
  const lines = [
    {
      status: `Pulling from ${/^[^/.:]+$/.test(repositoryOf(image)) ? "library/" : ""}${repositoryOf(image)}`,
      id: tag,
    },
    ...layers.map(({ DiffID }) => ({ status: "Pull complete", progressDetail: {}, id: DiffID.slice(7, 19) })),
    { status: `Digest: ${found?.Digests[0]?.replace(/^.*@/, "") ?? ""}` },
    { status: `Status: ${had?.Id === found?.Id ? "Image is up to date" : "Downloaded newer image"} for ${name}` },
  ]
  return progress(lines)
})

const changeable = /^\s*(CMD|ENTRYPOINT|ENV|EXPOSE|HEALTHCHECK|LABEL|ONBUILD|STOPSIGNAL|USER|VOLUME|WORKDIR)\b/i

/** Applies `--change` to an image's settings. Errors: 400 in Docker's words. */
function withChanges(settings: ImageSettings, changes: ReadonlyArray<string>): Effect.Effect<ImageSettings, ApiError> {
  const lines = changes.flatMap((change) => change.split("\n")).filter((line) => line.trim() !== "")
  const wrong = lines.find((line) => !changeable.test(line))
  if (wrong)
    return Effect.fail(apiError(400, `${wrong.trim().split(/\s/)[0]?.toUpperCase()} is not a valid change command`))
  const instructions = parseInstructions(lines.join("\n"))
  if (typeof instructions === "string") return Effect.fail(apiError(400, instructions))
  let changed = settings
  for (const instruction of instructions) {
    const next =
      instruction.name === "WORKDIR"
        ? { settings: { ...changed, WorkingDir: instruction.text } }
        : changedSettings(changed, instruction, new Map())
    if (typeof next === "string") return Effect.fail(apiError(400, next))
    if (next) changed = next.settings
  }
  return Effect.succeed(changed)
}

const referenceOf = (call: Call) => {
  const repository = call.query("repo")
  return repository ? newReference(repository, call.query("tag")) : Effect.succeed(undefined)
}

const importImage = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  if (call.query("fromSrc") !== "-")
    return yield* Effect.fail(apiError(500, "simulated engines import uploaded archives only"))
  const settings = yield* withChanges({}, call.queries("changes"))
  const reference = yield* referenceOf(call)
  const archive = yield* uploadOf(call)
  yield* checkArchive(archive)
  const layer = yield* sendArchive(engine, piecesOf(archive))
  const { id } = yield* askImages(engine, {
    op: "make-image",
    settings,
    step: { comment: call.query("message") || "Imported from -" },
    layer,
    ...(reference && { reference }),
  })
  return progress([{ status: id }])
})

const commit = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const container = yield* findContainer(engine, call.query("container") ?? "")
  const reference = yield* referenceOf(call)
  const { Defaults = {}, Settings, Argv, ImageID } = container
  const { Cmd, Entrypoint, Env, WorkingDir, User, Labels, ExposedPorts, Volumes, StopSignal, Healthcheck } = {
    ...(Settings?.Config as ImageSettings | undefined),
  }
  const given = Object.fromEntries(
    Object.entries({ Cmd, Entrypoint, WorkingDir, User, StopSignal, Healthcheck }).filter(
      ([, value]) => value !== undefined && value !== null && value !== "",
    ),
  )
  const own: ImageSettings = {
    ...Defaults,
    ...given,
    Env: [
      ...new Map([...(Defaults.Env ?? []), ...(Env ?? [])].map((pair) => [pair.replace(/=.*$/s, ""), pair])).values(),
    ],
    Labels: { ...Defaults.Labels, ...Labels },
    ExposedPorts: { ...Defaults.ExposedPorts, ...ExposedPorts },
    Volumes: { ...Defaults.Volumes, ...Volumes },
  }
  const settings = yield* withChanges(own, call.queries("changes"))
  const comment = call.query("comment")
  const author = call.query("author")
  const isPausing = call.query("pause") === undefined || call.flag("pause")
  const pause = (op: "pause" | "unpause") =>
    isPausing && container.State.Status === "running" ? engine.request({ op, containerId: container.Id }) : Effect.void
  yield* pause("pause")
  const { id } = yield* Effect.flatMap(changesOf(engine, container.Id), (layer) =>
    askImages(engine, {
      op: "make-image",
      parent: ImageID,
      settings,
      step: { created_by: Argv.join(" "), ...(comment && { comment }) },
      layer,
      ...(author && { author }),
      ...(reference && { reference }),
    }),
  ).pipe(Effect.ensuring(pause("unpause")))
  return json({ Id: id }, 201)
})
