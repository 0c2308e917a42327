import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { manifestOf, type SimulatedImage, sha256 } from "../engine/image.ts"
import { familiarName, fullName, repositoryOf } from "../engine/image-name.ts"
import { type Entry, file, folder } from "../files/entry.ts"
import { pack, unpack } from "../files/tar.ts"
import { inflate } from "./inflate.ts"
import type { LocalEngine } from "./local-engine.ts"

interface Saved {
  readonly image: SimulatedImage
  readonly references: ReadonlyArray<string>
}

const blob = (digest: string): string => `blobs/${digest.replace(":", "/")}`
const tagOf = (reference: string): string => reference.replace(/^.*:/, "")

/** An archive of images that every engine loads: Docker's manifest beside the layout of the Open Container Initiative. */
export function packImages(engine: LocalEngine, images: ReadonlyArray<Saved>): Buffer {
  const blobs = new Map<string, Entry>()
  const keep = (data: Buffer): string => {
    const digest = sha256(data)
    blobs.set(blob(digest), file(data.toString("latin1")))
    return digest
  }
  const manifests: Array<object> = []
  const manifest = images.map(({ image, references }) => {
    const lengths = new Map<string, number>()
    for (const { DiffID } of image.Layers) {
      const archive = engine.layerArchive(image, DiffID)
      lengths.set(DiffID, archive.length)
      keep(archive)
    }
    const text = Buffer.from(manifestOf(image, ({ DiffID }) => lengths.get(DiffID) ?? 0))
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
  return pack([
    ["blobs", folder()],
    ["blobs/sha256", folder()],
    ...blobs,
    ["index.json", json({ schemaVersion: 2, mediaType: "application/vnd.oci.image.index.v1+json", manifests })],
    ["manifest.json", json(manifest)],
    ["oci-layout", json({ imageLayoutVersion: "1.0.0" })],
    ["repositories", json(repositories)],
  ])
}

const Manifest = Schema.Array(
  Schema.Struct({
    Config: Schema.String,
    RepoTags: Schema.optionalKey(Schema.NullOr(Schema.Array(Schema.String))),
    Layers: Schema.NullOr(Schema.Array(Schema.String)),
  }),
)

/** Images of one archive that are read. */
const images_max = 200

/** An image in an archive. Its content is read when it is asked for. */
interface Packed {
  readonly names: ReadonlyArray<string>
  readonly content: Effect.Effect<{ readonly description: string; readonly layers: ReadonlyArray<Buffer> }, ApiError>
}

/** Reads what `packImages` or a real engine has written. Errors: 500 for what is no such archive. */
export const unpackImages = (archive: Uint8Array): Effect.Effect<ReadonlyArray<Packed>, ApiError> => {
  const entries = new Map(unpack(archive).map(([path, entry]) => [path.replace(/^(\.?\/)+/, ""), entry]))
  /** A file of the archive, through links, as older engines write them. */
  const read = (path: string): Effect.Effect<Buffer, ApiError> => {
    const entry = entries.get(path)
    const target = entry?.type === "symlink" ? entries.get(resolve(path, entry.target)) : entry
    return target?.type === "file"
      ? Effect.succeed(Buffer.from(target.data, "latin1"))
      : Effect.fail(apiError(500, `open ${path}: no such file or directory`))
  }
  const layer = (path: string) => Effect.map(Effect.flatMap(read(path), inflate), (bytes) => Buffer.from(bytes))
  return Effect.gen(function* () {
    const text = (yield* read("manifest.json")).toString("utf8")
    const manifest = yield* Effect.mapError(Schema.decodeUnknownEffect(Schema.fromJsonString(Manifest))(text), () =>
      apiError(500, "invalid manifest"),
    )
    return manifest.slice(0, images_max).map(({ Config, RepoTags, Layers }) => ({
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
