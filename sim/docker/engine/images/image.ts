import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { schemaOf } from "../../../../core/go/json/schema.ts"
import { texts as Texts } from "../../../../core/go/json/types.ts"
import { Healthcheck } from "../../../../core/model/container-spec.ts"
import { createHash } from "../../../../core/platform/crypto.ts"

const text = Schema.optionalKey(Schema.String)
const texts = Schema.optionalKey(Schema.Array(Schema.String))
const paths = Schema.optionalKey(Schema.Record(Schema.String, Schema.Unknown))

/** How containers of an image run, with the names of the OCI image specification. */
export const ImageSettings = Schema.Struct({
  User: text,
  ExposedPorts: paths,
  Env: texts,
  Entrypoint: texts,
  Cmd: texts,
  Healthcheck: Schema.optionalKey(schemaOf(Healthcheck)),
  Volumes: paths,
  WorkingDir: text,
  OnBuild: texts,
  Labels: Schema.optionalKey(schemaOf(Texts)),
  StopSignal: text,
  Shell: texts,
})
export interface ImageSettings extends Schema.Schema.Type<typeof ImageSettings> {}

/** One step of an image's history. `empty_layer`: it changed no files. */
const HistoryEntry = Schema.Struct({
  created: text,
  created_by: text,
  comment: text,
  author: text,
  empty_layer: Schema.optionalKey(Schema.Boolean),
})
export interface HistoryEntry extends Schema.Schema.Type<typeof HistoryEntry> {}

/** The file that describes an image. Its digest is the image's ID. */
const ImageFile = Schema.Struct({
  architecture: text,
  author: text,
  created: text,
  config: Schema.optionalKey(ImageSettings),
  rootfs: Schema.Struct({ type: Schema.String, diff_ids: Schema.Array(Schema.String) }),
  history: Schema.optionalKey(Schema.Array(HistoryEntry)),
  /** The base image, which determines how this image's programs behave. */
  "drydock.base": text,
  /** Whether the image is a step of a build, cached for the next build. */
  "drydock.cache": Schema.optionalKey(Schema.Boolean),
})
export interface ImageFile extends Schema.Schema.Type<typeof ImageFile> {}

/** A layer of an image: the digest of its archive, and the bytes of its files. */
export interface ImageLayer {
  readonly DiffID: string
  readonly Size: number
}

/** An image on an engine. It never changes except for its names. */
export interface SimulatedImage {
  /** The image's ID, such as "sha256:...". */
  readonly Id: string
  /** The image's description as it was written. */
  readonly Text: string
  readonly File: ImageFile
  readonly Settings: ImageSettings
  /** When the image was created, in RFC 3339. */
  readonly Created: string
  /** The image's layers, the lowest first. */
  readonly Layers: ReadonlyArray<ImageLayer>
  readonly Size: number
  /** The image's names, such as "nginx:alpine". Without any, it is dangling. */
  readonly References: ReadonlyArray<string>
  /** The names by which registries know the image, such as "nginx@sha256:...". */
  readonly Digests: ReadonlyArray<string>
  /** The ID of the image that a build made this one from, or "". */
  readonly Parent: string
  /** The registry image that this one is built on, such as "nginx:alpine", or "". */
  readonly Base: string
  /** Whether the image belongs to the build cache, and is hidden from users. */
  readonly IsCache: boolean
}

export const sha256 = (data: string | Uint8Array): string => `sha256:${createHash("sha256").update(data).digest("hex")}`

/** The most characters in an image's description. The limit on its layers, below, is that of overlay2. */
const text_max = 2 ** 20
const layers_max = 127

/**
 * Reads an image's description, which may come from anybody. Returns an error message if it is invalid. `sizes`: the
 * bytes of each layer.
 */
export function imageOf(
  Text: string,
  sizes: ReadonlyArray<number>,
  more: Partial<Pick<SimulatedImage, "References" | "Digests" | "Parent">> = {},
): SimulatedImage | string {
  if (Text.length > text_max) return "invalid image config: too large"
  const File = readFile(Text)
  if (File === undefined) return "invalid image JSON"
  const { diff_ids } = File.rootfs
  if (diff_ids.length > layers_max) return "max depth exceeded"
  if (diff_ids.length !== sizes.length) return "invalid manifest, layers length mismatch"
  const Layers = diff_ids.map((DiffID, at) => ({ DiffID, Size: sizes[at] ?? 0 }))
  return {
    Id: sha256(Text),
    Text,
    File,
    Settings: File.config ?? {},
    Created: File.created || "0001-01-01T00:00:00Z",
    Layers,
    Size: Layers.reduce((sum, { Size }) => sum + Size, 0),
    References: [],
    Digests: [],
    Parent: "",
    Base: File["drydock.base"] ?? "",
    IsCache: File["drydock.cache"] === true,
    ...more,
  }
}

/** Parses an image's description, in which null counts as absent. */
function readFile(Text: string): ImageFile | undefined {
  try {
    const read = Schema.decodeUnknownResult(ImageFile)(JSON.parse(Text, (_, value) => value ?? undefined))
    return Result.isSuccess(read) ? read.success : undefined
  } catch {
    return undefined
  }
}

/** The manifest by which a registry knows an image whose layers it keeps as they are. */
export function manifestOf({ Text, Layers }: SimulatedImage, archiveSize: (layer: ImageLayer) => number): string {
  return JSON.stringify(
    {
      schemaVersion: 2,
      mediaType: manifestType,
      config: { mediaType: "application/vnd.docker.container.image.v1+json", size: Text.length, digest: sha256(Text) },
      layers: Layers.map((layer) => ({
        mediaType: "application/vnd.docker.image.rootfs.diff.tar",
        size: archiveSize(layer),
        digest: layer.DiffID,
      })),
    },
    undefined,
    3,
  )
}

export const manifestType = "application/vnd.docker.distribution.manifest.v2+json"
