import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { lengthOf, piece_bytes } from "../../../core/files/pieces.ts"
import { familiarName } from "../../../core/image-name.ts"
import { randomBytes } from "../../../core/platform/crypto.ts"
import { block } from "../../../core/tar/tar-reader.ts"
import { collect } from "../../../core/work.ts"
import { fromAnswer } from "../../../nodes/api/http/route.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import type { ImageOutcome, ImageRequest } from "../engine/images/image-request.ts"
import type { Layer } from "../files/layer.ts"
import { archivePieces, digestOf, sizeOf } from "../files/layer-archive.ts"
import type { LocalEngine } from "./local-engine.ts"
import { inTurns } from "./turns.ts"

/** Sends a request that makes, loads, pushes or removes an image. Errors: 500 in the engine's words. */
export const askImages = Effect.fnUntraced(function* (
  engine: LocalEngine,
  request: Exclude<ImageRequest, { readonly op: "pull" | "tag-image" }>,
): Effect.fn.Return<ImageOutcome, ApiError> {
  const outcome: ImageOutcome = yield* fromAnswer(yield* engine.request(request))
  const made = request.op === "make-image" || request.op === "load-image" ? engine.image(outcome.id ?? "") : undefined
  // Unpack the image now in steps, or its first container would unpack it all in one turn.
  if (made) yield* inTurns(engine.unpackImage(made))
  return outcome
})

/** The largest archive that one request can take without keeping others waiting. */
const whole_max = 2 * piece_bytes

/** The archive of a layer for "make-image". A large one is sent ahead in pieces. */
export const sendArchive = Effect.fnUntraced(function* (engine: LocalEngine, archive: Iterable<Buffer>) {
  const pieces = yield* inTurns(collect(archive))
  const size = lengthOf(pieces)
  if (size <= whole_max) return { archive: Buffer.concat(pieces).toString("base64") }
  const id = randomBytes(8).toString("hex")
  for (let piece = pieces.shift(); piece; piece = pieces.shift()) {
    yield* askImages(engine, { op: "upload", id, size, data: piece.toString("base64") })
    yield* Effect.yieldNow
  }
  return { upload: id }
})

export const sendLayer = (engine: LocalEngine, layer: Layer) => sendArchive(engine, archivePieces(layer))

/** A container's changes, for "make-image". Large ones are hashed in advance, unless they are still changing. */
export const changesOf = Effect.fnUntraced(function* (engine: LocalEngine, containerId: string) {
  const resting = () => engine.containers().find(({ Id, State }) => Id === containerId && State.Status !== "running")
  const before = resting()
  if (before === undefined) return { containerId }
  const changes = engine.changes(before)
  if (sizeOf(changes) + changes.size * block <= whole_max) return { containerId }
  const root = engine.files(before).get("/")
  yield* Effect.yieldNow
  const digest = yield* inTurns(digestOf(archivePieces(changes)))
  const after = resting()
  return { containerId, ...(after && engine.files(after).get("/") === root && { digest }) }
})

/** Parses a new tag. Fails with status 400 and Docker's message. */
export const newReference = Effect.fnUntraced(function* (repository: string, tag: string | undefined) {
  const given = tag ? `${repository}:${tag}` : repository
  const invalid =
    imageReferenceError(given) ?? (/@/.test(given) ? "refusing to create a tag with a digest reference" : undefined)
  return invalid ? yield* Effect.fail(apiError(400, invalid)) : familiarName(given)
})
