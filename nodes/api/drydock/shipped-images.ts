import * as Effect from "effect/Effect"
import { asDisposable } from "../../../core/disposable-bytes.ts"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { always, bool, int64, listOf, pointer, struct, text } from "../../../core/go/json/types.ts"
import { limits } from "../../../core/limits.ts"
import { digest_chars } from "../../../core/model/data/file-times.ts"
import {
  diffIdOf,
  type ImagePart,
  isChunkHash,
  isShipped,
  type ShippedImage,
} from "../../../core/model/shipped-image.ts"
import { imageReferenceError } from "../../manager/controlapi/image-reference.ts"
import { patchFormat } from "../../protocol/patches.ts"
import { imageTag } from "../../shipping/image-tag.ts"
import type { Gateway, Uploads } from "../backend.ts"
import { ask, noManager } from "../control-request.ts"
import { json, nothing } from "../http/reply.ts"
import { type Route, route } from "../http/route.ts"

export const hashes = always(listOf(text))
const part = { Digest: always(text), Size: always(int64), Chunks: hashes }
export const Part = struct("ImagePart", part)
export const Layer = struct("ShippedLayer", {
  ...part,
  Fingerprint: always(text),
  SavedAs: text,
  DiffID: text,
  IsZstd: bool,
})
const Run = struct("TimeRun", { Count: always(int64), Time: always(int64) })
const Image = struct("ShippedImage", {
  Name: always(text),
  Fingerprint: always(text),
  Config: always(Part),
  Layers: always(listOf(Layer)),
  Files: pointer(struct("FileListing", { Digests: always(text), Times: always(listOf(Run)) })),
})
const Search = struct("ImageSearch", { Repository: always(text), Layers: hashes })
const Query = struct("UploadQuery", { Name: always(text), Chunks: hashes })

/** The routes of /drydock/images, in the order in which an upload uses them. Each request is safe to repeat. */
export const shippedImageRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("POST", "/drydock/images/find", (call) =>
    Effect.gen(function* () {
      const { Repository, Layers } = (yield* call.read(Search)).value
      const known = yield* ask(gateway, { op: "image.find", repository: Repository, layers: Layers })
      const offers = {
        ...(gateway.takesPatches && { PatchFormat: patchFormat }),
        ...(gateway.takesZstd && { TakesZstd: true }),
      }
      if (!call.flag("brief")) return json({ ...known, ...offers })
      // A brief response leaves out the layers, whose chunk hashes take 64 kB for each gigabyte.
      return json({ ...known, Images: known.Images.map((image) => ({ ...image, Layers: [] })) })
    }),
  ),
  route("POST", "/drydock/images/announce", (call) =>
    Effect.gen(function* () {
      const image = (yield* call.read(Image)).value
      const error = imageError(image)
      if (error) return yield* Effect.fail(apiError(400, error))
      yield* ask(gateway, { op: "image.announce", image })
      return nothing()
    }),
  ),
  route("POST", "/drydock/images/status", (call) =>
    Effect.gen(function* () {
      const { Name, Chunks } = (yield* call.read(Query)).value
      const uploads = yield* uploadsOf(gateway)
      return json(yield* uploads.status({ image: Name, chunks: Chunks, wait: call.flag("wait") }))
    }),
  ),
  route("PUT", "/drydock/images/chunks/:hash", (call) =>
    Effect.gen(function* () {
      const packed = asDisposable(yield* call.bytes(limits.packedChunkBytes, "the chunk is too large"))
      const uploads = yield* uploadsOf(gateway)
      yield* uploads.put(call.query("image") ?? "", call.param("hash"), packed)
      return nothing()
    }),
  ),
]

export function uploadsOf({ uploads, local }: Gateway): Effect.Effect<Uploads, ApiError> {
  const error = noManager(local())
  if (uploads && !error) return Effect.succeed(uploads)
  return Effect.fail(error ?? apiError(501, "this host cannot store images"))
}

function imageError({ Name, Config, Layers, Files }: ShippedImage): string | undefined {
  if (Files && (Files.Digests.length % digest_chars !== 0 || Files.Digests.length > limits.listedFiles * digest_chars))
    return `the listing must have ${digest_chars} characters for each of at most ${limits.listedFiles} files`
  if (![Config, ...Layers].every(isValidPart) || !Layers.map(diffIdOf).every(isDigest))
    return "the config or a layer has an invalid digest, size or list of chunks"
  const tag = imageTag({ Config, Layers })
  if (!isShipped(Name) || Name.includes("@") || !Name.endsWith(`:${tag}`))
    return `the name of a shipped image must be drydock.invalid/STACK/NAME:${tag}`
  if (Layers.some(({ Size }) => Size >= limits.layerBytes))
    return `a layer must be smaller than ${limits.layerBytes / 2 ** 30} GiB`
  return imageReferenceError(Name)
}

const isDigest = (digest: string): boolean => /^sha256:[0-9a-f]{64}$/.test(digest)

const isValidPart = ({ Digest, Size, Chunks }: ImagePart): boolean =>
  isDigest(Digest) && Size >= 0 && Chunks.length === Math.ceil(Size / limits.chunkBytes) && Chunks.every(isChunkHash)
