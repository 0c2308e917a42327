import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { type Entry, file } from "../../../core/files/entry.ts"
import { lengthOf } from "../../../core/files/pieces.ts"
import { familiarName, fullName, repositoryOf } from "../../../core/image-name.ts"
import { filePieces, folderPiece, pack } from "../../../core/tar/tar.ts"
import { TarReader } from "../../../core/tar/tar-reader.ts"
import { collect, type Work } from "../../../core/work.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { manifestOf, type SimulatedImage, sha256 } from "../engine/images/image.ts"
import { checkArchive } from "./check-archive.ts"
import { inflate } from "./inflate.ts"
import type { LocalEngine } from "./local-engine.ts"

interface Saved {
  readonly image: SimulatedImage
  readonly references: ReadonlyArray<string>
}

const blob = (digest: string): string => `blobs/${digest.replace(":", "/")}`
const tagOf = (reference: string): string => reference.replace(/^.*:/, "")

/**
 * Packs images into an archive that every engine loads, with both Docker's manifest and the OCI layout. Returns it in
 * pieces.
 */
export function* packImages(engine: LocalEngine, images: ReadonlyArray<Saved>): Work<ReadonlyArray<Buffer>> {
  const blobs = new Map<string, ReadonlyArray<Buffer>>()
  const keep = (data: Buffer): string => {
    const digest = sha256(data)
    blobs.set(digest, [data])
    return digest
  }
  for (const { image } of images)
    for (const { DiffID } of image.Layers)
      if (!blobs.has(DiffID)) blobs.set(DiffID, yield* collect(engine.layerPieces(image, DiffID)))
  const manifests: Array<object> = []
  const manifest = images.map(({ image, references }) => {
    const text = Buffer.from(manifestOf(image, ({ DiffID }) => lengthOf(blobs.get(DiffID) ?? [])))
    const described = { mediaType: "application/vnd.oci.image.manifest.v1+json", digest: keep(text), size: text.length }
    if (references.length === 0) manifests.push(described)
    for (const name of references) {
      const annotations = {
        "io.containerd.image.name": fullName(name),
        "org.opencontainers.image.ref.name": tagOf(name),
      }
      manifests.push({ ...described, annotations })
    }
    return {
      Config: blob(keep(Buffer.from(image.Text))),
      RepoTags: references.length > 0 ? references : null,
      Layers: image.Layers.map(({ DiffID }) => blob(DiffID)),
    }
  })
  const repositories: Record<string, Record<string, string>> = {}
  for (const { image, references } of images)
    for (const name of references)
      repositories[repositoryOf(name)] = {
        ...repositories[repositoryOf(name)],
        [tagOf(name)]: image.Layers.at(-1)?.DiffID.slice(7) ?? "",
      }
  const json = (value: object): Entry => file(JSON.stringify(value))
  const last = pack([
    ["index.json", json({ schemaVersion: 2, mediaType: "application/vnd.oci.image.index.v1+json", manifests })],
    ["manifest.json", json(manifest)],
    ["oci-layout", json({ imageLayoutVersion: "1.0.0" })],
    ["repositories", json(repositories)],
  ])
  const files = [...blobs].flatMap(([digest, pieces]) => filePieces(blob(digest), pieces))
  return [folderPiece("blobs"), folderPiece("blobs/sha256"), ...files, last]
}

const Manifest = Schema.Array(
  Schema.Struct({
    Config: Schema.String,
    RepoTags: Schema.optionalKey(Schema.NullOr(Schema.Array(Schema.String))),
    Layers: Schema.NullOr(Schema.Array(Schema.String)),
  }),
)

/** The most images in one archive. */
const images_max = 200

/** An image in an archive. Its content is read when it is asked for. */
interface Packed {
  readonly names: ReadonlyArray<string>
  readonly content: Effect.Effect<{ readonly description: string; readonly layers: ReadonlyArray<Buffer> }, ApiError>
}

/**
 * Reads what `packImages` or a real engine has written. Errors: 500 if it is not such an archive, or has
 * more than `images_max` images.
 */
export const unpackImages = (archive: Uint8Array): Effect.Effect<ReadonlyArray<Packed>, ApiError> => {
  const entries = new Map([...new TarReader(archive).read()].map((one) => [one.path.replace(/^(\.?\/)+/, ""), one]))
  /** Reads a file of the archive, and follows the links that older engines write. */
  const read = (path: string): Effect.Effect<Buffer, ApiError> => {
    const entry = entries.get(path)
    const target = entry?.head.type === "symlink" ? entries.get(resolve(path, entry.head.target)) : entry
    return target?.head.type === "file"
      ? Effect.succeed(target.bytes)
      : Effect.fail(apiError(500, `open ${path}: no such file or directory`))
  }
  const layer = (path: string) =>
    read(path).pipe(
      Effect.flatMap((bytes) => inflate(bytes)),
      Effect.tap((bytes) => checkArchive(bytes)),
    )
  return Effect.gen(function* () {
    yield* checkArchive(archive)
    const text = (yield* read("manifest.json")).toString("utf8")
    const manifest = yield* Effect.mapError(Schema.decodeUnknownEffect(Schema.fromJsonString(Manifest))(text), () =>
      apiError(500, "invalid manifest"),
    )
    if (manifest.length > images_max) {
      const text = `the archive has ${manifest.length} images, and a simulated engine loads at most ${images_max} at once`
      return yield* Effect.fail(apiError(500, text))
    }
    return manifest.map(({ Config, RepoTags, Layers }) => ({
      names: (RepoTags ?? []).filter((name) => imageReferenceError(name) === undefined).map(familiarName),
      content: Effect.gen(function* () {
        const description = (yield* read(Config)).toString("utf8")
        return { description, layers: yield* Effect.forEach(Layers ?? [], layer) }
      }),
    }))
  })
}

/** The path that a link leads to, in the archive. */
function resolve(path: string, target: string): string {
  const parts = path.split("/").slice(0, -1)
  for (const part of target.split("/")) {
    if (part === "..") parts.pop()
    else if (part !== ".") parts.push(part)
  }
  return parts.join("/")
}
